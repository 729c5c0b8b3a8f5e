/**
 * Compares numbers with a literal, sixteen bytes at a time, and writes a bit for each row. `size` is as in `foldRows`. `passing` has a
 * bit for each outcome that passes: 1 for NaN, 2 for less, 4 for greater, and 8 for equal. It reads up to 31 values behind the last row.
 */
export function compareRows(passing: u32, values: usize, size: i32, count: i32, literal: f64, target: usize): void {
  if (size === 0) compareEach<f64, i64>(passing, values, count, literal, target)
  else if (size === 1) compareEach<i8, i8>(passing, values, count, literal, target)
  else if (size === 2) compareEach<i16, i16>(passing, values, count, literal, target)
  else if (size === 4) compareEach<i32, i32>(passing, values, count, literal, target)
  else if (size === 8) compareEach<i64, i64>(passing, values, count, literal, target)
  else compareEach<u64, i64>(passing, values, count, literal, target)
}

/** `Lane` is the signed integer of the same size. */
function compareEach<Stored, Lane>(passing: u32, values: usize, count: i32, literal: f64, target: usize): void {
  const limit = sizeof<Stored>() === 8 ? Infinity : (((1 as i64) << ((8 * sizeof<Stored>() - 1) as i64)) as f64)
  // A literal that the type cannot hold has the same outcome for all rows.
  if (isInteger<Stored>() && literal > limit - 1) passing = passing & 2 ? 15 : 0
  if (isInteger<Stored>() && literal < (isSigned<Stored>() ? -limit : 0)) passing = passing & 4 ? 15 : 0
  // With the highest bit flipped, unsigned integers compare as signed ones.
  const flip = v128.splat<i64>(isInteger<Stored>() && !isSigned<Stored>() ? i64.MIN_VALUE : 0)
  const below = isFloat<Stored>()
    ? f64x2.splat(literal)
    : v128.xor(v128.splat<Lane>(floor(literal) as i64 as Lane), flip)
  const above = isFloat<Stored>() ? below : v128.xor(v128.splat<Lane>(ceil(literal) as i64 as Lane), flip)
  for (let row = 0; row < count; row += 32, target += 4) {
    let atMost: u32 = 0
    let atLeast: u32 = 0
    for (let bit: u32 = 0; bit < 32; bit += 16 / (sizeof<Stored>() as u32), values += 16) {
      const lanes = v128.xor(v128.load(values), flip)
      atMost |= v128.bitmask<Lane>(isFloat<Stored>() ? f64x2.le(lanes, below) : v128.le<Lane>(lanes, below)) << bit
      atLeast |= v128.bitmask<Lane>(isFloat<Stored>() ? f64x2.ge(lanes, above) : v128.ge<Lane>(lanes, above)) << bit
    }
    const word =
      (passing & 1 ? ~atMost & ~atLeast : 0) |
      (passing & 2 ? atMost & ~atLeast : 0) |
      (passing & 4 ? ~atMost & atLeast : 0) |
      (passing & 8 ? atMost & atLeast : 0)
    store<u32>(target, count - row < 32 ? word & ((1 << (count - row)) - 1) : word)
  }
}
