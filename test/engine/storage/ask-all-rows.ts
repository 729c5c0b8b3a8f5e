import type { TestEngine } from '../open-test-engine.js'

/** A limit of points makes the query stage read all rows. */
export function askAllRows(db: TestEngine, text: string): Promise<string[]> {
  return db.ask(text, 'db', { maxSelectPoint: 1_000_000 })
}
