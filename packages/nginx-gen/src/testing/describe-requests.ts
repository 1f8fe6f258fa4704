// Table-driven tests of an nginx configuration, exported from `@kubewire/nginx-gen/testing`. Each row simulates one
// request, and a failing row prints the request's trace.

import { printExplanation } from '@kubewire/kube-model'
import type { ConfigTree } from '../language/syntax/node.ts'
import { explainRequest } from '../simulate/explain.ts'
import { type SimulateOptions, simulateRequest } from '../simulate/run.ts'
import { expectationTextsOf, readRequest, throwIfUndecided } from './read-request.ts'
import type { RequestRow } from './request-row.ts'

/** A parsed or generated nginx.conf, or a function that returns one when each test runs. */
export type TreeUnderTest = ConfigTree | (() => ConfigTree)

/**
 * Defines a test suite named `what`, with one test per row. A row has a request, the expected answer and the test's
 * title. The answer is `backend NAME`, a status such as `404`, or a redirect such as `302 /login`.
 *
 * Vitest and Jest are detected automatically. For node:test, pass `{ describe, test }` as `options.runner`.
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
    for (const [request, answer, title] of rows) {
      test(title, () => {
        const trace = simulateRequest(typeof tree === 'function' ? tree() : tree, readRequest(request), options)
        throwIfUndecided(trace, answer)
        // One outcome satisfies several answers, such as `302 /login` and `302`. The most specific comes first.
        const actualAnswers = expectationTextsOf(trace.outcome)
        if (actualAnswers.includes(answer)) return
        throw new Error(`expected ${answer}, found ${actualAnswers[0]}\n${printExplanation(explainRequest(trace))}`)
      })
    }
  })
}

interface TestRunner {
  readonly describe: (name: string, body: () => void) => void
  readonly test: (name: string, body: () => void) => void
}

// Finds the test runner through globals, because importing Vitest would break other runners. Vitest's workers expose
// its API as `__vitest_index__`, for in-source tests.
function currentRunner(): TestRunner {
  const scope = globalThis as Partial<TestRunner> & { readonly __vitest_index__?: TestRunner }
  const { describe, test } = scope.__vitest_index__ ?? scope
  if (describe === undefined || test === undefined) throw new Error('expected the option runner: { describe, test }')
  return { describe, test }
}
