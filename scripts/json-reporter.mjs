// Vitest's JSON report leaves out the error of a hook inside `describe`, and errors outside of all tests.
// This reporter adds `otherErrors`: the errors that belong to no single test, each with the place where it arose.
import { readFile, writeFile } from 'node:fs/promises'
import { JsonReporter } from 'vitest/node'

export default class extends JsonReporter {
  async onTestRunEnd(modules, unhandledErrors) {
    const errorsAt = (place, errors) =>
      errors.map(({ name, message, stack }) => ({ place, text: stack || `${name}: ${message}` }))
    const otherErrors = [
      ...modules.flatMap((file) => [
        ...errorsAt(file.relativeModuleId, file.errors()),
        ...[...file.children.allSuites()].flatMap((suite) =>
          errorsAt(`${file.relativeModuleId} > ${suite.fullName}`, suite.errors()),
        ),
      ]),
      ...errorsAt('outside of all tests', unhandledErrors),
    ]
    await super.onTestRunEnd(modules)
    const file = this.ctx.config.outputFile.json
    await writeFile(file, JSON.stringify({ ...JSON.parse(await readFile(file, 'utf8')), otherErrors }))
  }
}
