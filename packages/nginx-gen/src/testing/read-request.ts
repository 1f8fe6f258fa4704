// Lets a test of an nginx configuration write a simulated request and its expected outcome as short texts, such as
// `GET shop.example.org/cart` and `backend shop-web-80`. This file parses the request, and prints the actual outcome in
// the form of such expectations.

import type { SimulatedRequest } from '../simulate/request.ts'
import type { RequestOutcome, Trace } from '../simulate/trace.ts'
import { findUndecided, printUndecided, responseHeaderPart, responseStatus } from '../simulate/undecided.ts'

/** Parses `[METHOD ][http[s]://]host/path` into a request. An object is returned unchanged. */
export function readRequest(text: string | SimulatedRequest): SimulatedRequest {
  if (typeof text !== 'string') return text
  const parts = /^(?:([A-Z]+) )?(?:(https?):\/\/)?([^/]*)(\/.*)?$/s.exec(text)
  const [, method, scheme, host = '', path] = parts ?? []
  return {
    host,
    ...(method === undefined ? {} : { method }),
    ...(scheme === 'https' ? { scheme } : {}),
    ...(path === undefined ? {} : { path }),
  }
}

/**
 * Returns every expectation that this outcome satisfies, the most specific first. A redirect satisfies both
 * `302 /login` and `302`. An outcome of kind `other`, such as a static file, is identified by its handler's name.
 */
export function expectationTextsOf(outcome: RequestOutcome): readonly string[] {
  switch (outcome.kind) {
    case 'refused':
      return ['refused']
    case 'proxy':
      return [
        `backend ${outcome.upstream} ${outcome.path}`,
        `backend ${outcome.upstream}`,
        ...(outcome.status ? [String(outcome.status)] : []),
      ]
    case 'answer':
      return outcome.location === undefined
        ? [String(outcome.status)]
        : [`${outcome.status} ${outcome.location}`, String(outcome.status)]
    case 'other':
      return [outcome.by]
  }
}

/** Throws if a snippet leaves undecided what the expectation is about. */
export function throwIfUndecided(trace: Trace, expected: string): void {
  // The name of a handler is known, although its response is not.
  if (trace.outcome.kind === 'other' && trace.outcome.by === expected && findUndecided(trace)?.followsAccess) return
  const undecided =
    findUndecided(trace, /^\d/.test(expected) ? responseStatus : undefined) ??
    (/^\d+ /.test(expected) ? findUndecided(trace, responseHeaderPart('location')) : undefined)
  if (undecided !== undefined) throw new Error(`the answer is not known: ${printUndecided(undecided)}`)
}
