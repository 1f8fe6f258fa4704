// Request tables for tests: what a configuration does with a request, one row each. A failing row prints the trace.

import { printExplanation } from '@kubewire/kube-model'
import type { ConfigTree } from '../language/syntax/node.ts'
import { explainRequest } from '../simulate/explain.ts'
import { type SimulateOptions, simulateRequest } from '../simulate/run.ts'
import { answersOf, readRequest } from './read-request.ts'
import type { RequestRow } from './request-row.ts'

/** A tree, or a function that makes one when the table runs. */
export type TreeUnderTest = ConfigTree | (() => ConfigTree)

/**
 * Defines one test per row. Vitest and jest are found by themselves; for node:test, pass `{ describe, test }` as `runner`.
 *
 * @example
 * describeRequests('the shop', parseConfig(text).value, [
 *   ['shop.example.org/tea', 'backend shop-tea-80', 'tea goes to the tea service'],
 * ])
 */
export function describeRequests(
  what: string,
  tree: TreeUnderTest,
  rows: readonly RequestRow[],
  options: SimulateOptions & { readonly runner?: TestRunner } = {},
): void {
  const { describe, test } = options.runner ?? currentRunner()
  describe(what, () => {
    for (const [request, answer, fact] of rows) {
      test(fact, () => {
        const trace = simulateRequest(typeof tree === 'function' ? tree() : tree, readRequest(request), options)
        const found = answersOf(trace.outcome)
        if (found.includes(answer)) return
        throw new Error(`expected ${answer}, found ${found[0]}\n${printExplanation(explainRequest(trace))}`)
      })
    }
  })
}

interface TestRunner {
  readonly describe: (name: string, body: () => void) => void
  readonly test: (name: string, body: () => void) => void
}

// Importing vitest would break every other runner. Its workers publish its API under this name, for in-source tests.
function currentRunner(): TestRunner {
  const scope = globalThis as Partial<TestRunner> & { readonly __vitest_index__?: TestRunner }
  const { describe, test } = scope.__vitest_index__ ?? scope
  if (describe === undefined || test === undefined) throw new Error('expected the option runner: { describe, test }')
  return { describe, test }
}
