/** Runs the shell examples of the manual. See docs/internals/examples.md. */

import { needs } from '../support/needs.js'
import { runPage } from './examples/run-page.js'
import type { Scene } from './examples/scene.js'
import { USER_PAGES } from './examples/user-pages.js'

for (const { page, sceneFile } of USER_PAGES) {
  if (sceneFile === null) continue
  const scene: Scene = (await import(sceneFile)).default
  needs('bash', ...(scene.needs ?? [])).test(`the examples of ${page} work as shown`, () => runPage(page, scene))
}
