/** The loops that have to be fast from the first call on. */

export { decodePage } from './decode-page'
export { fillSteps, findSteps } from './equal-steps'
export { findRuns } from './find-runs'
export { findBuckets, finishTotals, foldRows, listBuckets } from './fold-rows'
export { compressBlock, decompressBlock } from './lz4'
export { packDeltas } from './pack-deltas'
export { findPageRuns, findPageSteps } from './page-runs'
export { readFooter } from './read-footer'
export { readPageHeader } from './read-page-header'
export { widen } from './widen'
