/** Builds the canonical Huffman codes of DEFLATE. A node of the tree is `| weight u32 | symbol u16 | parent or depth u16 |`. */

const LENGTH_MAX: u32 = 15
/** The work area has the next code of each length, and then the nodes: first the leaves by weight, then the inner nodes. */
const NODES: usize = 4 * (LENGTH_MAX + 1)
export const HUFFMAN_WORK_BYTES: usize = NODES + 8 * 2 * 288

/** Replaces the count of each symbol by `| bits u16 | length u16 |`. A count of 0 stays. At least two symbols must have a count. */
export function buildCodes(symbols: usize, symbolCount: usize, work: usize): void {
  const nodes = work + NODES
  const leavesEnd = sortLeaves(symbols, symbolCount, nodes)
  // Halving all weights keeps their order, and makes the tree flatter.
  while (findDepths(nodes, leavesEnd) > LENGTH_MAX)
    for (let leaf = nodes; leaf < leavesEnd; leaf += 8) store<u32>(leaf, (load<u32>(leaf) + 1) >> 1)
  memory.fill(work, 0, NODES)
  for (let leaf = nodes; leaf < leavesEnd; leaf += 8) {
    const length = load<u16>(leaf, 6) as u32
    store<u32>(symbols + ((load<u16>(leaf, 4) as usize) << 2), length << 16)
    takeNext(work + (length << 2))
  }
  for (let length: u32 = 1, code: u32 = 0; length <= LENGTH_MAX; length++) {
    const count = load<u32>(work + (length << 2))
    store<u32>(work + (length << 2), code)
    code = (code + count) << 1
  }
  for (let symbol = symbols; symbol < symbols + (symbolCount << 2); symbol += 4) {
    const length = load<u16>(symbol, 2) as u32
    if (length > 0) store<u16>(symbol, reverseBits(takeNext(work + (length << 2)), length))
  }
}

/** DEFLATE writes a code from its highest bit on, and all other numbers from their lowest. */
export function reverseBits(code: u32, length: u32): u32 {
  code = ((code & 0x5555) << 1) | ((code >> 1) & 0x5555)
  code = ((code & 0x3333) << 2) | ((code >> 2) & 0x3333)
  code = ((code & 0x0f0f) << 4) | ((code >> 4) & 0x0f0f)
  return (((code & 0xff) << 8) | (code >> 8)) >> (16 - length)
}

function takeNext(counter: usize): u32 {
  const value = load<u32>(counter)
  store<u32>(counter, value + 1)
  return value
}

/** An insertion sort, because a response has few different bytes. Returns the end of the leaves. */
function sortLeaves(symbols: usize, symbolCount: usize, nodes: usize): usize {
  let end = nodes
  for (let symbol: usize = 0; symbol < symbolCount; symbol++) {
    const weight = load<u32>(symbols + (symbol << 2))
    if (weight === 0) continue
    let leaf = end
    for (; leaf > nodes && load<u32>(leaf - 8) > weight; leaf -= 8) store<u64>(leaf, load<u64>(leaf - 8))
    store<u32>(leaf, weight)
    store<u16>(leaf, symbol, 4)
    end += 8
  }
  return end
}

/** Builds the tree with two queues, and gives each node its depth. Returns the greatest depth, which is that of the first leaf. */
function findDepths(nodes: usize, leavesEnd: usize): u32 {
  const root = leavesEnd + (leavesEnd - nodes) - 16
  let leaf = nodes
  let inner = leavesEnd
  for (let parent = leavesEnd; parent <= root; parent += 8) {
    let weight: u32 = 0
    for (let i = 0; i < 2; i++) {
      const isLeaf = leaf < leavesEnd && (inner === parent || load<u32>(leaf) <= load<u32>(inner))
      const child = isLeaf ? leaf : inner
      if (isLeaf) leaf += 8
      else inner += 8
      weight += load<u32>(child)
      store<u16>(child, parent - nodes, 6)
    }
    store<u32>(parent, weight)
  }
  store<u16>(root, 0, 6)
  for (let node = root - 8; node >= nodes; node -= 8) store<u16>(node, load<u16>(nodes + load<u16>(node, 6), 6) + 1, 6)
  return load<u16>(nodes, 6)
}
