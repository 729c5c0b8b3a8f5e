/** Lists the values of the rows that were cut into buckets last, each as `| number of its bucket or cell i32 | value of 64 bits |`. */

import { runsEnd, runsStart } from './fold-rows'

const ENTRY_BYTES: usize = 12

/** `size` and `presence` are as in `foldRows`. Returns the end of the list. */
export function gatherRows(values: usize, size: i32, presence: usize, target: usize): usize {
  if (size === 0) return gatherEach<f64, f64>(values, presence, target)
  if (size === 1) return gatherEach<i8, i64>(values, presence, target)
  if (size === 2) return gatherEach<i16, i64>(values, presence, target)
  if (size === 4) return gatherEach<i32, i64>(values, presence, target)
  return gatherEach<i64, i64>(values, presence, target)
}

/** The next entry overwrites that of a row without a value. */
function gatherEach<Stored, Wide>(values: usize, presence: usize, target: usize): usize {
  for (let run = runsStart, row: usize = 0; run < runsEnd; run += 8) {
    const bucket = load<i32>(run)
    for (const end = load<i32>(run, 4) as usize; row < end; row++) {
      store<i32>(target, bucket)
      store<Wide>(target, load<Stored>(values + row * sizeof<Stored>()) as Wide, 4)
      const isPresent: usize = presence === 0 ? 1 : ((load<u8>(presence + (row >>> 3)) as usize) >>> (row & 7)) & 1
      target += isPresent * ENTRY_BYTES
    }
  }
  return target
}
