/** Metrics of `/metrics` that have the same labels. A name follows `hyperbyte_`; a counter's ends with `_total`, a gauge's does not. */

export interface MetricGroup<Sources> {
  readonly labels: readonly string[]
  readonly metrics: readonly { readonly name: string; readonly text: string }[]
  /** The values of the labels and of the metrics, for each time series. Null: the page lacks these metrics. */
  read(sources: Sources): { readonly labels: string[]; readonly values: number[] }[] | null
}

/** Each item of `list` is one time series of each metric. `labels` are keys of the items. */
export function metricGroup<Sources, Item>(
  labels: readonly (keyof NoInfer<Item> & string)[],
  list: (sources: Sources) => readonly Item[] | null | undefined,
  rows: Readonly<Record<string, readonly [text: string, read: (item: Item) => number | boolean]>>,
): MetricGroup<Sources> {
  return {
    labels,
    metrics: Object.entries(rows).map(([name, [text]]) => ({ name, text })),
    read: (sources) =>
      list(sources)?.map((item) => ({
        labels: labels.map((label) => String(item[label])),
        values: Object.values(rows).map(([, read]) => Number(read(item))),
      })) ?? null,
  }
}
