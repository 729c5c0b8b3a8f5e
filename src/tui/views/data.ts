/** View 5: databases → policies → measurements → fields and tags → the most frequent values of a tag, or a field's chart. */

import type { DatabaseSample, MeasurementSample, PolicySample } from '../../client/documents/server-sample.ts'
import { hasFiles, storeOf } from '../../client/documents/server-sample.ts'
import {
  type DisplayCell,
  type DisplayColumn,
  type DisplayTable,
  flexibleColumn,
  numberCell,
  numberColumn,
  type Row,
  shownCell,
  textCell,
  textColumn,
} from '../model/table.ts'
import {
  type Crumb,
  crumbOf,
  type DetailAnswer,
  type DetailRequest,
  detailKey,
  type TopState,
} from '../model/top-state.ts'
import { formatBytes, formatCount, formatMinute, formatRate, formatSpan } from '../text/units.ts'
import { ageTable, chartCaption, pointPanels, seriesCrumb } from './data-points.ts'
import { NO_PANELS, type View } from './view.ts'

export const dataView: View = {
  table: tableOf,
  above: (state, width) => (readsPoints(state) ? pointPanels(state, answerOf(state), width) : []),
  below: NO_PANELS,
  open: openRow,
  detail: detailOf,
  actions: [
    { key: 'c', title: 'chart', isReading: true, isOffered: showsFields, prepare: prepareChart },
    { key: 'a', title: 'ages of series', isReading: true, isOffered: offersAges, prepare: prepareAges },
  ],
}

function pageOf({ crumbs }: TopState): Crumb['kind'] | undefined {
  return crumbs.at(-1)?.kind
}

function readsPoints(state: TopState): boolean {
  return pageOf(state) === 'ages' || pageOf(state) === 'field'
}

function showsFields(state: TopState): boolean {
  return pageOf(state) === 'measurement' || pageOf(state) === 'series'
}

function offersAges(state: TopState): boolean {
  return pageOf(state) === 'policy' || pageOf(state) === 'measurement'
}

function tableOf(state: TopState): DisplayTable {
  const answer = answerOf(state)
  switch (pageOf(state)) {
    case 'field':
      return chartCaption(state, answer)
    case 'ages':
      // A panel has the reason of a failure, because it may need several lines.
      return ageTable(answer, answer?.kind === 'failed' ? '' : emptyTextOf(answer, 'there are no points here'))
    case 'tag':
      return valueTable(state)
    case 'measurement':
    case 'series':
      return columnTable(state)
    case 'policy':
      return measurementTable(state)
    case 'database':
      return policyTable(state)
    default:
      return databaseTable(state)
  }
}

const LEVELS = ['database', 'policy', 'measurement'] as const

function openRow(state: TopState, row: Row): Crumb | string | null {
  if (state.sample?.product === 'influxdb') return null
  const answer = answerOf(state)
  if (answer?.kind === 'ages') return seriesCrumb(answer, row)
  if (showsFields(state)) return isTag(row) ? crumb('tag', String(row.cells['name'].value)) : prepareChart(state, row)
  const kind = LEVELS[state.crumbs.length]
  return kind === undefined ? null : crumb(kind, row.id)
}

function crumb(kind: Crumb['kind'], name: string): Crumb {
  return { kind, id: name, title: name, text: '' }
}

function isTag(row: Row): boolean {
  return row.cells['kind'].value === 'tag'
}

/** On a tag, it draws the first field that is no string. */
function prepareChart(state: TopState, row: Row | null): Crumb | string {
  if (!showsFields(state) || row === null) return 'open a measurement or a series, and select a field'
  const rows = isTag(row) ? columnTable(state).rows : [row]
  const field = rows.find(({ cells }) => cells['type'].value !== 'string')
  return field === undefined
    ? 'a string field cannot be drawn as a chart'
    : crumb('field', String(field.cells['name'].value))
}

function prepareAges(state: TopState, row: Row | null): Crumb | string | null {
  if (pageOf(state) === 'ages') return null
  if (!offersAges(state) || row === null) return 'select a measurement'
  const opened = crumbOf(state, 'measurement')?.id
  return { ...crumb('ages', opened ?? row.id), title: opened === undefined ? `series of ${row.id}` : 'series' }
}

function detailOf(state: TopState): DetailRequest | null {
  const idOf = (kind: Crumb['kind']) => crumbOf(state, kind)?.id
  const database = idOf('database') ?? ''
  const retentionPolicy = idOf('policy')
  if (retentionPolicy === undefined) return null
  const measurement = idOf('measurement') ?? idOf('ages')
  if (measurement === undefined) return { kind: 'measurements', database, retentionPolicy }
  const place = { database, retentionPolicy, measurement }
  if (pageOf(state) === 'ages') return { kind: 'ages', ...place }
  const field = idOf('field')
  if (field === undefined) return { kind: 'columns', ...place }
  return { kind: 'chart', field, tags: JSON.parse(idOf('series') ?? '[]'), range: state.dataRange, ...place }
}

function answerOf(state: TopState): DetailAnswer | undefined {
  const request = detailOf(state)
  return request === null ? undefined : state.details[detailKey(request)]
}

function emptyTextOf(answer: DetailAnswer | undefined, emptyText: string): string {
  if (answer === undefined) return 'asking the server…'
  return answer.kind === 'failed' ? answer.reason : emptyText
}

const STORED_COLUMNS: readonly DisplayColumn[] = [
  numberColumn('files', 'FILES', 6, 5),
  numberColumn('bytes', 'BYTES', 8),
  numberColumn('rows', 'ROWS', 7, 3),
  numberColumn('density', 'B/ROW', 6, 7),
  textColumn('oldest', 'OLDEST', 16, 8),
  textColumn('newest', 'NEWEST', 16, 6),
]

type Stored = Pick<
  DatabaseSample,
  'fileCount' | 'fileBytes' | 'rowCount' | 'memoryRowCount' | 'oldestTime' | 'newestTime'
>

function storedCells(stored: Stored, isKnown: boolean): Record<string, DisplayCell> {
  const known = (value: number) => (isKnown ? value : null)
  const fileRowCount = stored.rowCount - stored.memoryRowCount
  const density = fileRowCount === 0 ? null : stored.fileBytes / fileRowCount
  return {
    files: numberCell(known(stored.fileCount), formatCount),
    bytes: numberCell(known(stored.fileBytes), formatBytes),
    rows: numberCell(known(stored.rowCount), formatCount),
    density: numberCell(density, formatRate),
    oldest: shownCell(formatMinute(stored.oldestTime), stored.oldestTime),
    newest: shownCell(formatMinute(stored.newestTime), stored.newestTime),
  }
}

function databaseTable({ sample, rates }: TopState): DisplayTable {
  const isKnown = hasFiles(sample)
  return {
    columns: [
      flexibleColumn('db', 'DATABASE', 12),
      numberColumn('points', 'POINTS/s', 8),
      numberColumn('series', 'SERIES', 7),
      numberColumn('measurements', 'MEASUREM.', 9, 9),
      numberColumn('growth', 'GROWTH/d', 9, 4),
      ...STORED_COLUMNS,
    ],
    rows: (sample?.databases ?? []).map((database) => ({
      id: database.name,
      cells: {
        db: textCell(database.name, 'bold'),
        points: numberCell(rates?.databases.get(database.name) ?? null, formatRate),
        series: numberCell(database.seriesCount, formatCount),
        measurements: numberCell(database.measurementCount, formatCount),
        growth: growthCell(database, isKnown),
        ...storedCells(database, isKnown),
      },
    })),
    emptyText: 'there is no database yet; create one with CREATE DATABASE',
    isText: false,
  }
}

/** Growth in a day. Before the first day is over, it is extrapolated. */
function growthCell({ growthBytes, growthSeconds }: DatabaseSample, isKnown: boolean): DisplayCell {
  const perDay = !isKnown || growthBytes === null || growthSeconds === 0 ? null : (growthBytes / growthSeconds) * 86_400
  return numberCell(perDay, formatBytes)
}

function policyTable(state: TopState): DisplayTable {
  const name = crumbOf(state, 'database')?.id
  const policies = state.sample?.databases.find((database) => database.name === name)?.policies ?? []
  return {
    columns: [
      flexibleColumn('policy', 'POLICY', 12),
      textColumn('default', 'DEFAULT', 7, 9),
      numberColumn('duration', 'KEEPS', 8),
      numberColumn('shard', 'SHARD', 8, 4),
      ...STORED_COLUMNS,
    ],
    rows: policies.map((policy) => ({ id: policy.name, cells: policyCells(policy, storeOf(state.sample) === null) })),
    emptyText: 'the database no longer exists',
    isText: false,
  }
}

function policyCells(policy: PolicySample, isKnown: boolean): Record<string, DisplayCell> {
  return {
    policy: textCell(policy.name, 'bold'),
    default: textCell(policy.isDefault ? 'yes' : 'no'),
    duration: numberCell(policy.durationSeconds, (seconds) => (seconds === 0 ? 'forever' : formatSpan(seconds))),
    shard: numberCell(policy.shardGroupSeconds, formatSpan),
    ...storedCells(policy, isKnown),
  }
}

function measurementTable(state: TopState): DisplayTable {
  const answer = answerOf(state)
  const measurements = answer?.kind === 'measurements' ? answer.list.measurements : []
  return {
    columns: [flexibleColumn('measurement', 'MEASUREMENT', 12), numberColumn('series', 'SERIES', 7), ...STORED_COLUMNS],
    rows: measurements.map((measurement) => ({
      id: measurement.name,
      cells: measurementCells(measurement, storeOf(state.sample) === null),
    })),
    emptyText: emptyTextOf(answer, 'there are no points here'),
    isText: false,
  }
}

function measurementCells(measurement: MeasurementSample, isKnown: boolean): Record<string, DisplayCell> {
  return {
    measurement: textCell(measurement.name, 'bold'),
    series: numberCell(measurement.seriesCount, formatCount),
    ...storedCells(measurement, isKnown),
  }
}

function columnTable(state: TopState): DisplayTable {
  const answer = answerOf(state)
  const { tags, fields } = answer?.kind === 'columns' ? answer.list : { tags: [], fields: [] }
  return {
    columns: [
      flexibleColumn('name', 'NAME', 12),
      textColumn('kind', 'KIND', 6),
      textColumn('type', 'TYPE', 24, 3),
      numberColumn('values', 'VALUES', 8),
    ],
    rows: [
      ...(pageOf(state) === 'series' ? [] : tags).map(({ name, valueCount }) => ({
        id: `tag ${name}`,
        cells: {
          name: textCell(name, 'bold'),
          kind: textCell('tag', 'accent'),
          type: textCell('string'),
          values: numberCell(valueCount, formatCount),
        },
      })),
      ...fields.map(({ name, types }) => ({
        id: `field ${name}`,
        cells: {
          name: textCell(name),
          kind: textCell('field'),
          type: textCell(types.join(', ')),
          values: numberCell(null, formatCount),
        },
      })),
    ],
    emptyText: emptyTextOf(answer, 'the measurement no longer exists'),
    isText: false,
  }
}

function valueTable(state: TopState): DisplayTable {
  const answer = answerOf(state)
  const tag = crumbOf(state, 'tag')?.id
  const values = answer?.kind === 'columns' ? (answer.list.tags.find(({ name }) => name === tag)?.values ?? []) : []
  return {
    columns: [flexibleColumn('value', 'VALUE (most series first)', 12), numberColumn('series', 'SERIES', 9)],
    rows: values.map(({ value, seriesCount }) => ({
      id: value,
      cells: { value: textCell(value), series: numberCell(seriesCount, formatCount) },
    })),
    emptyText: emptyTextOf(answer, 'no values'),
    isText: false,
  }
}
