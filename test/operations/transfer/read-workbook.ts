/** Reads the workbooks that we write: sheets → rows → cells. Throws for a cell of any other kind, such as a formula. */

import { strFromU8, unzipSync } from 'fflate'

const CELL =
  /^<c r="([A-Z]+)\d+"(?: s="(\d)")?(?: t="(\w+)")?>(?:<v>([^<]*)<\/v>|<is><t [^>]*>([^<]*)<\/t><\/is>)<\/c>$/
const ENTITIES: Record<string, string> = { amp: '&', lt: '<', gt: '>', '#13': '\r' }

export function readWorkbook(bytes: Uint8Array): unknown[][][] {
  const files = unzipSync(bytes)
  return [...strFromU8(files['xl/workbook.xml']).matchAll(/sheetId="(\d+)"/g)].map(([, id]) =>
    [...strFromU8(files[`xl/worksheets/sheet${id}.xml`]).matchAll(/<row [^>]*>(.*?)<\/row>/gs)].map(([, row]) =>
      readRow(row),
    ),
  )
}

function readRow(xml: string): unknown[] {
  const cells: unknown[] = []
  for (const cell of xml.match(/<c .*?<\/c>/gs) ?? []) {
    const [, letters, style, type, value, text] = CELL.exec(cell)!
    const column = [...letters].reduce((sum, letter) => sum * 26 + letter.charCodeAt(0) - 64, 0) - 1
    // Day 25569 is 1970-01-01.
    const date = () => ({
      date: new Date(Math.round((Number(value) - 25_569) * 86_400_000)).toISOString().slice(0, -1),
    })
    if (type === 'inlineStr') cells[column] = readText(text)
    else cells[column] = type === 'b' ? value === '1' : style === '2' ? date() : Number(value)
  }
  return Array.from(cells, (cell) => cell ?? null)
}

function readText(xml: string): string {
  if (/[^\t\n -\ufffd]/.test(xml)) throw new Error('the text has a character that XML cannot hold')
  return xml
    .replace(/&(amp|lt|gt|#13);/g, (_, name: string) => ENTITIES[name])
    .replace(/_x([0-9a-f]{4})_/gi, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)))
}
