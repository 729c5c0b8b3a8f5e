/**
 * Collects the columns of a table, heading by heading. Most files have one heading; JSON has one for each different set
 * of keys. Finds columns that flags name and no row has.
 */

import { shell } from '../../../engine/client.ts'
import {
  assignRoles,
  indexOfName,
  isHour,
  namesIn,
  parseMap,
  type RoleWishes,
  TIMESTAMP_NAMES,
  timeFlagsOf,
} from './assign-roles.ts'
import {
  type ColumnRole,
  checkColumnCount,
  type Heading,
  type ImportTimeUnit,
  type RowBlock,
  TableFault,
  TITLE,
} from './cell.ts'
import { withFraction } from './fraction-column.ts'
import { type FieldPlace, type ImportRowLayout, layOut } from './row-layout.ts'
import { PARTS_ADVICE, type TimeWishes } from './values/decide-time.ts'
import { markedColumns, markTestsOf } from './values/missing-marks.ts'
import { fixedOffsetNs, zoneInName, zoneMentionIn, zoneOfPerformanceLog } from './values/parse-zone.ts'
import { isHalfOfDay } from './values/time-cell.ts'

export interface TableColumnsOptions {
  readonly roles: RoleWishes
  readonly time: TimeWishes
  /** Keys of the tags that the target's measurement has. */
  readonly tagKeys: ReadonlySet<string>
  /** A column may be missing in some rows: JSON leaves out keys without a value. */
  readonly isSparse: boolean
  /** The column of `--dedup-column`; '' = none. */
  readonly dedupColumn: string
  /** The values of `--missing`. */
  readonly missingMarks: readonly string[]
  /** A database has written the file, so its columns identify each series. */
  readonly isOfDatabase: boolean
}

interface SeenColumn {
  readonly column: string
  readonly role: ColumnRole
}

const SAMPLE_ROWS = 4

const PART_NAMES = /^(?:mi|mm|min|minut[aeo]?|minute[ns]|ss|sec|second)$/i
/** A list of times, in an object whose lists are columns. */
const TIME_LIST = new RegExp(`^(?:(.+)_)?(?:${TIMESTAMP_NAMES.join('|')})$`, 'i')

export class TableColumns {
  readonly #options: TableColumnsOptions
  /** By role and name. */
  readonly #seen = new Map<string, SeenColumn>()
  readonly #missing = new Set<string>()
  /** Columns that flags name and some row has. */
  readonly #found = new Set<string>()
  /** By the row of units and the name of the column. */
  readonly #units = new Map<string, string>()
  readonly #maps: ReadonlyMap<string, ColumnRole>
  #first: RowBlock | null = null
  #timeNames: readonly string[]
  #layout: { readonly heading: Heading; readonly layout: ImportRowLayout; readonly zone: string } | null = null
  /** Unit of times, when the file itself tells it. */
  timeUnit: ImportTimeUnit = 'auto'
  readonly remarks = new Set<string>()
  hasNamedZone = false
  /** The words in which the header speaks of a zone that it does not state. */
  zoneMention: string | undefined
  /** The file itself says to which series each row belongs. */
  areSeriesStated: boolean

  constructor(options: TableColumnsOptions) {
    this.#options = options
    this.#maps = new Map(options.roles.maps.map(parseMap))
    this.#timeNames = options.roles.timestampColumns
    this.areSeriesStated = options.isOfDatabase
  }

  get all(): readonly SeenColumn[] {
    return [...this.#seen.values()]
  }

  get timeNames(): readonly string[] {
    return this.#timeNames
  }

  /** Columns that flags name and no row has. */
  get absent(): readonly string[] {
    return [...this.#missing.difference(this.#found)]
  }

  /** The lines above the first header; '' = there are none, or a column has them already. */
  get title(): string {
    const { names = [], title = '' } = this.#first?.heading ?? {}
    return names.includes(TITLE) ? '' : title
  }

  /** The names and some of the first rows. With `column`, it has only the time and that column's different values, among them `mark`. */
  sample(column?: string, mark?: string): string[][] {
    if (this.#first === null) return []
    const { names, roles } = this.#first.heading
    const { rows } = this.#first
    const own = column === undefined ? -1 : indexOfName(names, column)
    const times = this.#timeNames.map((name) => indexOfName(names, name)).filter((at) => at !== -1)
    const shown = own === -1 ? [...names.keys()] : [...times, own]
    const alike = Map.groupBy(rows, (row, index) => (own === -1 ? index : row[own]))
    const picked = [...alike.values()].slice(0, SAMPLE_ROWS).map(([row]) => row)
    const at = own === -1 ? roles.findIndex((role) => role?.kind === 'fieldValue') : own
    const hasMark = (row: RowBlock['rows'][number]) => markTestsOf([mark!], [''])[0]!(row[at])
    if (mark !== undefined && !picked.some(hasMark))
      picked.push(rows.find(hasMark) ?? names.map((_, index) => (index === at ? mark : '…')))
    return [names, ...picked].map((row) => shown.map((index) => String(row[index] ?? '')))
  }

  /** The columns whose first cells could be hours of the day. */
  get hourNames(): string[] {
    const { heading, rows = [] } = this.#first ?? {}
    return heading?.names.filter((_, at) => rows.every((row) => isHour(row[at]))) ?? []
  }

  /** Flags that take the time from elsewhere: from another column, or from the rows of a nested list. */
  get otherTimes(): readonly string[] {
    if (this.#first === null) return []
    const { heading, rows } = this.#first
    const lists = heading.names.flatMap((name, at) => {
      const text = this.#options.isSparse ? String(rows[0][at]) : ''
      if (text.startsWith('[{')) return name
      return text.startsWith('[') && TIME_LIST.test(name) ? name.replace(TIME_LIST, '$1') || '.' : []
    })
    return [...lists.map((name) => shell`--rows ${name}`), ...timeFlagsOf(heading.names, rows, this.#timeNames)]
  }

  /** The zone of times without one, in the block of the last `layoutOf`; '' = neither the file nor a flag names it. */
  get zone(): string {
    return this.#layout?.zone ?? ''
  }

  /** Throws `TableFault` when the rows lack a column that each row needs. */
  layoutOf({ heading, rows, lines }: RowBlock): ImportRowLayout {
    if (this.#layout?.heading === heading) return this.#layout.layout
    checkColumnCount(heading.names.length)
    this.#first ??= { heading, rows: rows.slice(0, 100), lines }
    const { roles: wishes, tagKeys, isSparse, dedupColumn } = this.#options
    // The time column of the first block is used for the rest too, unless a heading names its own.
    const isSaid = heading.roles.some((role) => role?.kind === 'time')
    const isRenamed = !isSparse && this.#timeNames.some((name) => indexOfName(heading.names, name) === -1)
    const asked = isSaid || isRenamed ? wishes : { ...wishes, timestampColumns: this.#timeNames }
    const { roles: assigned, missing } = assignRoles(heading, rows.slice(0, 100), asked, tagKeys)
    const mapped = [...this.#maps.keys()].map((name) => indexOfName(heading.names, name))
    const roles = withFraction(assigned, { heading, rows, lines }, mapped)
    const marked = markedColumns(this.#options.missingMarks)
    const others = dedupColumn === '' ? marked : [...marked, dedupColumn]
    const lacking = [...missing, ...others.filter((name) => indexOfName(heading.names, name) === -1)]
    // A tag or a field may be in another table of the file.
    const optional = [...namesIn({ ...wishes, timestampColumns: [] }), ...marked]
    const needed = lacking.find((name) => name === dedupColumn || !optional.includes(name))
    if (needed !== undefined && !isSparse) throw missingColumn(needed, heading.names)
    const layout = layOut(heading, roles)
    if (isRenamed && layout.times.length === 0) throw missingColumn(this.#timeNames[0], heading.names)
    this.#checkParts(heading, rows, layout)
    this.#checkUnits(heading, layout, lines[0])
    for (const name of lacking) this.#missing.add(name)
    for (const name of [...namesIn(asked), ...others])
      if (indexOfName(heading.names, name) !== -1) this.#found.add(name)
    for (const [index, name] of heading.names.entries()) {
      if (!this.#seen.has(`${roles[index].kind} ${name}`)) {
        this.#seen.set(`${roles[index].kind} ${name}`, { column: name, role: roles[index] })
      }
    }
    if (this.#timeNames.length === 0) this.#timeNames = layout.times.map((index) => heading.names[index])
    for (const index of layout.times) this.#found.add(heading.names[index])
    if (layout.timeUnit !== 'auto') this.timeUnit = layout.timeUnit
    this.#layout = { heading, layout, zone: this.#zoneOf(heading, layout) }
    this.hasNamedZone ||= this.zone.length > 0 && this.zone !== 'UTC' && fixedOffsetNs(this.zone) === null
    this.areSeriesStated ||= layout.tagList !== -1 || layout.tags.some(({ isStated }) => isStated)
    return layout
  }

  /** The fields of rows whose column `_field` has `rowField`. A `--map` for that name gives it another name or type. */
  fieldsOf({ fields }: ImportRowLayout, rowField: string): readonly FieldPlace[] {
    if (rowField === '') return fields
    if (markedColumns(this.#options.missingMarks).includes(rowField)) this.#found.add(rowField)
    const asked = this.#missing.has(rowField) ? this.#maps.get(rowField) : undefined
    return fields.map((place) => {
      if (place.name !== '') return place
      if (asked?.kind !== 'field') return { ...place, name: rowField }
      this.#found.add(rowField)
      return { ...place, name: asked.name, type: asked.type ?? place.type, unit: asked.unit }
    })
  }

  #zoneOf({ names, zone, units = [], title }: Heading, { times }: ImportRowLayout): string {
    const { zone: asked, usualZone = '' } = this.#options.time
    const stated = zone ?? times.map((index) => zoneInName(names[index])).find((one) => one !== undefined)
    if (stated === undefined) {
      // A performance log states only its first offset, so a zone from the user is more exact.
      const known = asked || zoneOfPerformanceLog(names[0])
      if (known !== undefined) return known
      const labels = [names, ...units].flatMap((row) => times.map((index) => row[index]))
      this.zoneMention ??= zoneMentionIn([...labels, title].join())
      return this.zoneMention === undefined ? usualZone : ''
    }
    if (asked !== '' && asked !== stated) {
      this.remarks.add(
        `the file states that its times are in ${stated}, so ${shell`--timezone ${asked}`} does not apply to them`,
      )
    }
    return stated
  }

  /** A field has no unit, so its values in W could not be told from those in kW. */
  #checkUnits({ names, units = [] }: Heading, { fields }: ImportRowLayout, line: number): void {
    for (const [level, row] of units.entries()) {
      for (const { index } of fields.filter((field) => row[field.index])) {
        const key = `${level} ${names[index]}`
        const earlier = this.#units.get(key) ?? row[index]
        if (earlier !== row[index]) {
          throw new TableFault(
            `the column ${names[index]} has the unit ${earlier}, but ${row[index]} from line ${line} on; convert its values, or give it another name in that header`,
          )
        }
        this.#units.set(key, earlier)
      }
    }
  }

  /** More than two parts of a time need a pattern. A part that is left out gets a remark. */
  #checkParts({ names }: Heading, rows: RowBlock['rows'], { times, fields }: ImportRowLayout): void {
    const parts = times.map((index) => names[index])
    const partCountMax = isHalfOfDay(rows, times.at(-1)!) ? 3 : 2
    if (times.length > partCountMax && !this.#options.time.format.includes('%')) {
      throw new TableFault(
        `a time in the columns ${parts.join(', ')} needs --timestamp-format with a space between the cells, such as "%Y-%m-%d %H %M" or "%Y-%m-%d %I:%M %p"`,
        { answers: ['--timestamp-format PATTERN'] },
      )
    }
    const next = fields.find(({ index, type }) => type === null && index - 1 === times.at(-1))
    if (next === undefined || rows.length === 0) return
    const name = names[next.index]
    const isPart = times.length > 1 && PART_NAMES.test(name) && !names.some((other) => /^max$/i.test(other))
    if (!isPart) return
    const flag = shell`--timestamp-column ${[...parts, name].join(',')}`
    this.remarks.add(`${name} is stored as a field; if it is a part of the time, add ${flag}`)
  }

  /** Throws `TableFault` for the first column that a flag names, that no row has, and that is needed. */
  refuseAbsent(isNeeded: (name: string) => boolean): void {
    const name = this.absent.find(isNeeded)
    if (name !== undefined && !this.#options.isSparse)
      throw missingColumn(
        name,
        this.all.map(({ column }) => column),
      )
  }

  /** A type, a mark or the title answers a question about one file, so the other files of the import may lack that column. */
  #isAnswerAbout(name: string): boolean {
    const role = this.#maps.get(name)
    if (role === undefined) return !namesIn(this.#options.roles).includes(name)
    return name === TITLE || (role.kind === 'field' && role.type !== null)
  }

  /** Runs the checks that need all rows. Throws `TableFault`. */
  check(hasRows: boolean): void {
    const names = [...this.#seen.values()].map(({ column }) => column)
    const isTimeMissing = this.#timeNames.some((name) => this.absent.includes(name))
    if (isTimeMissing) throw missingColumn(this.#timeNames[0], names, this.otherTimes)
    this.refuseAbsent((name) => !this.#isAnswerAbout(name))
    if (hasRows && this.#timeNames.length === 0) {
      const advice = `name it with --timestamp-column (there are ${names.join(', ')}). ${PARTS_ADVICE}`
      throw new TableFault(`found no time column; ${advice}`, {
        answers: this.otherTimes.length > 0 ? this.otherTimes : ['--timestamp-column NAME'],
      })
    }
    const hasField = this.#seen.values().some(({ role }) => role.kind === 'field' || role.kind === 'fieldValue')
    if (hasRows && !hasField) throw new TableFault('no column is a field')
  }
}

function missingColumn(name: string, names: readonly string[], answers: readonly string[] = []): TableFault {
  return new TableFault(`there is no column ${name} (there are ${names.join(', ')})`, { answers })
}
