// A vitest reporter that writes how many tests of each file passed, failed and were skipped to the file named in
// KUBEWIRE_COUNTS, for `tools/test.mjs` to add up.

import { writeFileSync } from 'node:fs'
import type { SerializedError } from 'vitest'
import type { Reporter, TestModule } from 'vitest/node'

/** Counts at the end of a run. Errors outside of tests (a hook, an import, a stray rejection) are failures. */
export default class CountReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], errors: readonly SerializedError[]): void {
    const report = { errors: errors.length, files: modules.map(countModule) }
    const file = process.env['KUBEWIRE_COUNTS']
    if (file !== undefined) writeFileSync(file, JSON.stringify(report))
  }
}

function countModule(module: TestModule): object {
  const counts = { file: module.relativeModuleId, passed: 0, failed: module.errors().length, skipped: 0 }
  for (const suite of module.children.allSuites()) counts.failed += suite.errors().length
  for (const test of module.children.allTests()) {
    const { state } = test.result()
    counts[state === 'pending' ? 'failed' : state] += 1
  }
  return counts
}
