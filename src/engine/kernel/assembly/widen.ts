/** Writes integers of `size` bytes to `target` with eight bytes each. */
export function widen(values: usize, size: i32, count: i32, target: usize): void {
  const end = target + ((count as usize) << 3)
  if (size === 1) for (; target < end; target += 8, values++) store<i64>(target, load<i8>(values) as i64)
  else if (size === 2) for (; target < end; target += 8, values += 2) store<i64>(target, load<i16>(values) as i64)
  else for (; target < end; target += 8, values += 4) store<i64>(target, load<i32>(values) as i64)
}
