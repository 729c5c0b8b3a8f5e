/**
 * Compares numbers with a literal, and writes a bit for each row. `size`: bytes of an integer, 0 for floats. `passing` has a bit for each
 * outcome that passes: 1 for NaN, 2 for less, 4 for greater, and 8 for equal. The loop has no branch that depends on a value.
 */
export function compareRows(passing: u32, values: usize, size: i32, count: i32, literal: f64, target: usize): void {
  if (size === 0) compareEach<f64>(passing, values, count, literal, target)
  else if (size === 1) compareEach<i8>(passing, values, count, literal, target)
  else if (size === 2) compareEach<i16>(passing, values, count, literal, target)
  else if (size === 4) compareEach<i32>(passing, values, count, literal, target)
  else compareEach<i64>(passing, values, count, literal, target)
}

function compareEach<Stored>(passing: u32, values: usize, count: i32, literal: f64, target: usize): void {
  for (let row = 0; row < count; row += 32, target += 4) {
    let word: u32 = 0
    for (let bit: u32 = 0, end = min(32, count - row) as u32; bit < end; bit++, values += sizeof<Stored>()) {
      const value = load<Stored>(values) as f64
      const outcome = ((value <= literal) as u32) | (((value >= literal) as u32) << 1)
      word |= ((passing >>> outcome) & 1) << bit
    }
    store<u32>(target, word)
  }
}
