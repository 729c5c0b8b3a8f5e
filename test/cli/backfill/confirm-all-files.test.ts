import { PassThrough } from 'node:stream'
import { expect, onTestFinished, test, vi } from 'vitest'
import { confirmAllFiles } from '../../../src/cli/backfill/confirm-all-files.ts'

/** Types the keys at the question on a terminal. */
function answer(typed: string) {
  const keys = Object.assign(new PassThrough(), { isTTY: true })
  let shown = ''
  const screen = Object.assign(new PassThrough(), { isTTY: true }).on('data', (text) => (shown += text))
  const spies = [
    vi.spyOn(process, 'stdin', 'get').mockReturnValue(keys as never),
    vi.spyOn(process, 'stderr', 'get').mockReturnValue(screen as never),
  ]
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore()
  })
  const confirmed = confirmAllFiles('http://core:8181', false)
  keys.write(typed)
  return { confirmed, shown: () => shown }
}

test('a terminal shows the steps, and a yes confirms them', async () => {
  const { confirmed, shown } = answer('y\r')
  await confirmed
  expect(shown()).toMatch(/snapshot-checkpoints.*100y\s+has http:\/\/core:8181 loaded all its files\?/)
})

test('Enter alone does not confirm', async () => {
  await expect(answer('\r').confirmed).rejects.toThrow('nothing was done')
})
