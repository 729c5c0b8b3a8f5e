/** The state of a run, and of one evaluation in it: that of the script's statements, or of the function of one transformation. */

import type { MemoryShare } from '../../domain/work/memory-budget.js'
import type { Pace } from '../../query/pace.js'
import { requireWithin } from '../limits.js'
import type { FluxStorage } from '../storage-port.js'
import type { Graph } from '../streams/graph.js'
import type { Site, Stream, Transformation } from '../streams/stream.js'
import type { NullLogic } from './null-logic.js'
import type { Scope } from './scope.js'
import { type Value, weightOf } from './value.js'

export interface ScriptContext {
  readonly nowNs: bigint
  readonly pace: Pace
  readonly storage: FluxStorage
  /** 0 = no limit. */
  readonly windowCountMax: number
  /** The scheduled time of the task's last successful run. */
  readonly lastSuccessNs?: bigint
}

export interface ScriptState {
  readonly context: ScriptContext
  readonly graph: Graph
  /** The library, with the options that the script has set for it. */
  readonly library: Scope<Value>
  /** `to` stores nothing. */
  readonly isDry: boolean
  /** The script names `_time`, or stores rows. Otherwise the time of a row that `findRecord` returns cannot matter. */
  readonly mayUseTimes: boolean
  /** `option now` changes it. */
  nowNs: bigint
}

/** A unit is about the work for one simple value, so this is less than a millisecond. */
const WORK_PER_YIELD = 2048
/** The objects of one value, without its text or its parts. */
const VALUE_BYTES = 96
/** A node of the graph, with the closures of its transformation. */
const STREAM_BYTES = 1024

export class Evaluation {
  readonly state: ScriptState
  /** Grows with each new value. A call that returns a basic value gives the rest back. */
  readonly memory: MemoryShare
  readonly subject: 'statements' | 'rows'
  /** The innermost call in the script's own text. */
  site: Site = { name: 'function', at: null }
  depth = 0
  nullLogic: NullLogic = 'false'
  /** The rows that the current branch applies to. Null where there are no vectors. */
  selection: ArrayLike<number> | null = null
  /** The length of vectors. */
  rowCount = 0
  work = 0

  constructor(state: ScriptState, memory: MemoryShare, subject: Evaluation['subject']) {
    this.state = state
    this.memory = memory
    this.subject = subject
  }

  /** Counts work. Returns whether the caller must yield. */
  spend(work: number): boolean {
    this.work += work
    if (this.work < WORK_PER_YIELD) return false
    this.work = 0
    return true
  }

  /** Charges a new value, without the values inside it, and returns it. */
  hold(value: Value): Value {
    if (value.type === 'string') requireWithin('string', value.raw.length)
    this.memory.take(ownBytes(value))
    this.work += weightOf(value)
    return value
  }

  addTransformation(inputs: readonly Stream[], transformation: Transformation): Stream {
    this.memory.take(STREAM_BYTES)
    return this.state.graph.addTransformation(inputs, transformation, this.site)
  }
}

export function ownBytes(value: Value): number {
  if (value.type === 'string' || value.type === 'bytes' || value.type === 'regexp')
    return VALUE_BYTES + 2 * value.raw.length
  if (value.type === 'array') return VALUE_BYTES * (1 + value.raw.length)
  if (value.type === 'record' || value.type === 'dictionary') return VALUE_BYTES * (3 + value.raw.size)
  return value.type === 'function' ? 5 * VALUE_BYTES : 0
}
