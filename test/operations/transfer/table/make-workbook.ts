/** Sheets of cells → the bytes of an .xlsx file, as small as one can be. A Date becomes a number that is shown as a date. */

import { zipSync } from 'fflate'

/** `format`: the code of a number format, or the number of a built-in one. `xml`: what follows `<c r="A1"`. */
export type SheetCell =
  | string
  | number
  | boolean
  | Date
  | null
  | { readonly days: number | string; readonly format: string | number }
  | { readonly xml: string }

export interface WorkbookOptions {
  readonly is1904?: boolean
  readonly hidden?: readonly string[]
  readonly charts?: readonly string[]
  /** As a library writes it, which cannot compute formulas. */
  readonly isStale?: boolean
  /** The XML inside each shared string. */
  readonly strings?: readonly string[]
  /** Changes the text of each part. */
  readonly rewrite?: (xml: string) => string
}

const MAIN = 'http://schemas.openxmlformats.org/spreadsheetml/2006/main'
const OFFICE = 'http://schemas.openxmlformats.org/officeDocument/2006/relationships'
const RELATIONS = 'http://schemas.openxmlformats.org/package/2006/relationships'

export function makeWorkbook(
  sheets: Readonly<Record<string, readonly (readonly SheetCell[])[]>>,
  options: WorkbookOptions = {},
): Buffer {
  const { is1904 = false, hidden = [], charts = [], isStale = false, strings = [], rewrite = (xml) => xml } = options
  const names = Object.keys(sheets)
  const formats: (string | number)[] = [0]
  const cellXml = (cell: SheetCell): string => {
    if (cell instanceof Date)
      return cellXml({ days: cell.getTime() / 86_400_000 + (is1904 ? 24_107 : 25_569), format: 22 })
    if (typeof cell === 'string') return ` t="inlineStr"><is><t>${escapeXml(cell)}</t></is>`
    if (typeof cell === 'boolean') return ` t="b"><v>${Number(cell)}</v>`
    if (typeof cell === 'number' || cell === null) return cell === null ? '>' : `><v>${cell}</v>`
    if ('xml' in cell) return cell.xml
    if (!formats.includes(cell.format)) formats.push(cell.format)
    return ` s="${formats.indexOf(cell.format)}"><v>${cell.days}</v>`
  }
  const rowXml = (row: readonly SheetCell[], r: number): string =>
    `<row r="${r + 1}">${row.map((cell, c) => `<c r="${String.fromCharCode(65 + c)}${r + 1}"${cellXml(cell)}</c>`).join('')}</row>`
  const relation = (id: string, type: string, target: string): string =>
    `<Relationship Id="${id}" Type="${OFFICE}/${type}" Target="${target}"/>`
  const listed = names.map(
    (name, i) =>
      `<sheet name="${name}" sheetId="${i + 1}"${hidden.includes(name) ? ' state="hidden"' : ''} r:id="rId${i}"/>`,
  )
  const targets = names.map((name, i) =>
    relation(`rId${i}`, charts.includes(name) ? 'chartsheet' : 'worksheet', `worksheets/sheet${i}.xml`),
  )
  const worksheets = names.map((name, i) => [
    `xl/worksheets/sheet${i}.xml`,
    `<worksheet xmlns="${MAIN}"><sheetData>${sheets[name].map(rowXml).join('')}</sheetData></worksheet>`,
  ])
  const codes = formats.map((code, i) =>
    typeof code === 'string' ? `<numFmt numFmtId="${164 + i}" formatCode="${escapeXml(code)}"/>` : '',
  )
  const styles = formats.map((code, i) => `<xf numFmtId="${typeof code === 'string' ? 164 + i : code}"/>`)
  const parts: Record<string, string> = {
    '[Content_Types].xml': '<Types xmlns="http://schemas.openxmlformats.org/package/2006/content-types"/>',
    '_rels/.rels': `<Relationships xmlns="${RELATIONS}">${relation('rId1', 'officeDocument', 'xl/workbook.xml')}</Relationships>`,
    'xl/workbook.xml': `<workbook xmlns="${MAIN}" xmlns:r="${OFFICE}"><workbookPr date1904="${is1904}"/><sheets>${listed.join('')}</sheets><calcPr fullCalcOnLoad="${Number(isStale)}"/></workbook>`,
    'xl/_rels/workbook.xml.rels': `<Relationships xmlns="${RELATIONS}">${targets.join('')}${relation('a', 'styles', 'styles.xml')}${relation('b', 'sharedStrings', '/xl/texts.xml')}</Relationships>`,
    'xl/styles.xml': `<styleSheet xmlns="${MAIN}"><numFmts>${codes.join('')}</numFmts><cellStyleXfs><xf numFmtId="14"/></cellStyleXfs><cellXfs>${styles.join('')}</cellXfs></styleSheet>`,
    'xl/texts.xml': `<sst xmlns="${MAIN}">${strings.map((xml) => `<si>${xml}</si>`).join('')}</sst>`,
    ...Object.fromEntries(worksheets),
  }
  return Buffer.from(
    zipSync(Object.fromEntries(Object.entries(parts).map(([name, xml]) => [name, Buffer.from(rewrite(xml))]))),
  )
}

function escapeXml(text: string): string {
  return text
    .replace(/_(?=x[\dA-Fa-f]{4}_)/g, '_x005F_')
    .replace(/[<>&"\r]|[^\0-\uffff]/gu, (sign) => `&#${sign.codePointAt(0)};`)
}
