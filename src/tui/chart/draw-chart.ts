/** Draws the traces of one result over time: a title, the plot with its axes, a legend, and a note on what is left out. */

import { cutLine, fitText, type Line, lineOf, SERIES_TONES, span, spread, widthOf, wrap } from '../text/line.ts'
import type { ChartStyle } from '../text/sparkline.ts'
import { Canvas, MARKS } from './canvas.ts'
import { type ChartData, COUNTED_SERIES_MAX } from './chart-data.ts'
import { printDays, type TimeTick, timeTicks } from './time-axis.ts'

export interface ChartLayout {
  readonly width: number
  readonly height: number
  readonly style: ChartStyle
  /** Without colours, several traces are drawn with a mark each. */
  readonly isColored: boolean
  /** The unit of the values; '' = none. */
  readonly unit: string
}

const PLOT_ROWS_MIN = 5
/** The title, and two for the time axis. */
const FRAME_ROWS = 3
const LINES = { side: '│', sideTick: '┤', corner: '└', base: '─', baseTick: '┬' }
const ASCII_LINES = { side: '|', sideTick: '+', corner: '+', base: '-', baseTick: '+' }

/** The vertical axis. Its ticks are round numbers, and each lies in the middle of a row. */
interface ValueAxis {
  /** One for each row, from the bottom; '' between ticks. */
  readonly labels: readonly string[]
  rowOf(value: number): number
}

const PREFIXES = ['', 'k', 'M', 'G', 'T', 'P', 'E']
/** Other units may have a prefix already, so it stays with the number: `12k kWh`. */
const BASE_UNIT = /^(B|bit|W|Wh|V|A|Hz|Pa|J)(\/s)?$/
/** Keeps differences and steps finite. */
const VALUE_MAX = 1e306

/** The data has at least one trace. The chart is higher than asked only when the plot would be too small. */
export function drawChart(data: ChartData, { width, height, style, isColored, unit }: ChartLayout): Line[] {
  const { traces } = data
  const pen = traces.length > 1 && !isColored ? 'ascii' : style
  const lines = style === 'ascii' ? ASCII_LINES : LINES
  const notes = notesOf(data, unit).flatMap((note) => wrap(note, width).map((text) => [span(text, 'warning')]))
  const min = Math.min(...traces.map(({ trace }) => trace.min))
  const max = Math.max(...traces.map(({ trace }) => trace.max))
  const axis = valueAxis(
    { min, max },
    Math.max(PLOT_ROWS_MIN, height - FRAME_ROWS - traces.length - notes.length),
    unit,
  )
  const labelWidth = Math.max(...axis.labels.map(widthOf))
  const plotWidth = Math.max(2, width - labelWidth - 2)
  const columnOf = (timeMs: number): number =>
    (plotWidth - 1) * (data.endMs > data.startMs ? (timeMs - data.startMs) / (data.endMs - data.startMs) : 0.5)
  const canvas = new Canvas({ width: plotWidth, height: axis.labels.length }, pen)
  for (const [i, { trace }] of traces.entries()) {
    const places = trace
      .points()
      .map(({ timeMs, value }) => (Number.isNaN(value) ? null : { x: columnOf(timeMs), y: axis.rowOf(value) }))
    canvas.draw(i, places)
  }
  const plot = axis.labels.map((label, row) => [
    span(`${fitText(label, labelWidth, 'right')} ${label === '' ? lines.side : lines.sideTick}`, 'dim'),
    ...canvas.line(row),
  ])
  const zoneMs = -Date.parse(`1970-01-01T00:00:00${data.zone}`)
  const local = { startMs: data.startMs + zoneMs, endMs: data.endMs + zoneMs }
  const ticks = timeTicks(local, plotWidth).map((tick) => ({
    column: labelWidth + 2 + Math.round(columnOf(tick.timeMs - zoneMs)),
    ...tick,
  }))
  const base = [...`${' '.repeat(labelWidth + 1)}${lines.corner}${lines.base.repeat(plotWidth)}`]
  for (const { column } of ticks) base[column] = lines.baseTick
  const shared = traces[0].names.filter((name) => traces.every(({ names }) => names.includes(name)))
  const days = span(` ${printDays(local)} UTC${data.zone === 'Z' ? '' : data.zone}`, 'dim')
  return [
    spread([span(shared.join(' '), 'bold')], [days], width),
    ...plot.reverse(),
    [span(base.join(''), 'dim')],
    [span(printTicks(ticks, width), 'dim')],
    ...legendOf(data, unit, { shared, pen, width }),
    ...notes,
  ].map((line) => cutLine(line, width))
}

function printTicks(ticks: readonly (TimeTick & { readonly column: number })[], width: number): string {
  let text = ''
  for (const { column, label } of ticks) {
    const start = Math.max(0, Math.min(column - (label.length >> 1), width - label.length))
    if (text === '' || start > text.length) text = text.padEnd(start) + label
  }
  return text
}

/** Names leave out what the title has. */
function legendOf(
  { traces }: ChartData,
  unit: string,
  { shared, pen, width }: { readonly shared: readonly string[]; readonly pen: ChartStyle; readonly width: number },
): Line[] {
  const labels = traces.map(
    ({ names }) => span(names.filter((name) => !shared.includes(name)).join(' ') || names.at(-1)!).text,
  )
  const figures = traces.map(({ trace }) =>
    [trace.min, trace.max, trace.last!.value].map((value) => printFigure(value, trace, unit)),
  )
  const widths = [0, 1, 2].map((at) => Math.max(...figures.map((each) => widthOf(each[at]))))
  const texts = figures.map((each) =>
    ['min', 'max', 'last'].map((name, at) => `  ${name} ${fitText(each[at], widths[at], 'right')}`).join(''),
  )
  const labelWidth = Math.min(Math.max(...labels.map(widthOf)), Math.max(width >> 1, width - 2 - widthOf(texts[0])))
  return labels.map((label, i) =>
    lineOf(
      span(pen === 'ascii' ? MARKS[i] : '━', SERIES_TONES[i]),
      ` ${fitText(label, labelWidth)}`,
      span(texts[i], 'dim'),
    ),
  )
}

function notesOf({ traces, seriesCount, isMixed, rest, endMs }: ChartData, unit: string): string[] {
  const printRest = (): string => [rest.min, rest.max].map((value) => printFigure(value, rest, unit)).join(' to ')
  const count = `${seriesCount}${seriesCount === COUNTED_SERIES_MAX ? ' or more' : ''}`
  return [
    ...(seriesCount > traces.length
      ? [`Only ${traces.length} of ${count} series are drawn; the rest span ${printRest()}. Filter with WHERE.`]
      : []),
    ...(endMs === 0 ? ['The result has no timestamps to draw. Add GROUP BY time().'] : []),
    ...(isMixed ? ['A line has several values at one time. Separate its series with GROUP BY.'] : []),
  ]
}

export function valueAxis(
  span: { readonly min: number; readonly max: number },
  rowCountMax: number,
  unit: string,
): ValueAxis {
  const clamp = (value: number): number => Math.max(-VALUE_MAX, Math.min(VALUE_MAX, value))
  const [min, max] = [span.min, span.max].map(clamp)
  const isFlat = max - min <= Math.abs(max) * 1e-12 + 1 / VALUE_MAX
  const margin = isFlat ? 10 ** Math.floor(Math.log10(Math.abs(max) > 1e-290 ? Math.abs(max) / 10 : 1)) : 0
  const { first, count, step, rowsPerStep } = chooseSteps(min - margin, max + margin, rowCountMax)
  const largest = Math.max(Math.abs(first), Math.abs(first + count)) * step
  const labels = Array.from({ length: count * rowsPerStep + 1 }, (_, row) =>
    row % rowsPerStep === 0 ? printValue((first + row / rowsPerStep) * step, step / 10, largest, unit) : '',
  )
  return {
    labels,
    rowOf: (value) => (clamp(value) / step - first) * rowsPerStep,
  }
}

/** Prints a value of a series with enough digits to show a hundredth of its range. */
export function printFigure(
  value: number,
  { min, max }: { readonly min: number; readonly max: number },
  unit: string,
): string {
  const size = Math.abs(value)
  return printValue(value, max > min ? Math.min(max - min, size) / 100 : size / 1e6, size, unit)
}

/** Takes the step that gives the values the most rows. */
function chooseSteps(min: number, max: number, rowCountMax: number) {
  const power = 10 ** (Math.floor(Math.log10(max - min)) - 1)
  const choices = [100, 50, 25, 20, 10, 5, 2.5, 2, 1].map((factor) => {
    const step = factor * power
    const first = Math.floor(min / step + 1e-9)
    const count = Math.ceil(max / step - 1e-9) - first
    return { first, count, step, rowsPerStep: Math.floor((rowCountMax - 1) / count) }
  })
  const worthOf = ({ count, step, rowsPerStep }: (typeof choices)[number]): number =>
    rowsPerStep < 2 ? 0 : ((count < 3 ? 0.7 : 1) * rowsPerStep * power) / step
  return choices.reduce((best, each) => (worthOf(each) > worthOf(best) ? each : best))
}

/** `size` decides the prefix. */
function printValue(value: number, precision: number, size: number, unit: string): string {
  const digitCount =
    value === 0 ? 1 : Math.floor(Math.log10(Math.abs(value))) - Math.floor(Math.log10(precision) + 1e-9) + 1
  const power = size < 10_000 || size >= 1e21 || value === 0 ? 0 : Math.floor(Math.log10(size) / 3)
  const scaled = value / 1000 ** power
  const wholeCount = size >= 1e21 ? 1 : String(Math.trunc(Math.abs(scaled))).length
  const digits = scaled.toPrecision(Math.min(15, Math.max(wholeCount, digitCount)))
  const suffix = BASE_UNIT.test(unit) ? ` ${PREFIXES[power]}${unit}` : `${PREFIXES[power]} ${unit}`
  return `${Number.isFinite(Number(digits)) ? Number(digits) : digits}${suffix}`.trimEnd()
}
