/**
 * What metadata costs in memory. The sizes are measured with Node 20, and include the spare room of growing arrays and maps. An estimate
 * from them depends only on the data, while a reading of the heap depends on the garbage collector and on running queries.
 */

/** Objects are in V8's heap, which has a limit of its own. Typed arrays are outside. */
export interface Footprint {
  objectBytes: number
  arrayBytes: number
}

export const OBJECT_BYTES = {
  /** Its index, and the counts of its writers. */
  measurement: 2400,
  /** A measurement in one policy: its state in the storage, and its list of runs. */
  table: 1600,
  tagKey: 500,
  /** Includes the string that a query decodes. */
  tagValue: 40,
  typeRun: 130,
  /** A field of one distinct schema, and its column in the entries of files. */
  field: 160,
  file: 800,
  /** A measurement in a shared file. */
  member: 50,
  /** The name of a measurement or field is part of several strings. */
  nameCharacter: 3,
} as const

export const ARRAY_BYTES = {
  /**
   * Besides its key. Its slots in the series table, the parser and the index, and its newest time, take 110 bytes. The rest is measured
   * at the peak of a full merge: the lists of series in flushes and caches, and outgrown arrays that the allocator keeps.
   */
  series: 300,
  /** One tag of one series. */
  tag: 10,
  /** Besides its text. */
  tagValue: 36,
} as const

export function measurementBytes(name: string): number {
  return OBJECT_BYTES.measurement + OBJECT_BYTES.nameCharacter * name.length
}

export function fieldBytes(name: string): number {
  return OBJECT_BYTES.field + OBJECT_BYTES.nameCharacter * name.length
}
