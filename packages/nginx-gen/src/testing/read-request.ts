// Lets a test of an nginx configuration write a simulated request and its expected outcome as short texts, such as
// `GET shop.example.org/cart` and `backend shop-web-80`. This file parses the request, and prints the actual outcome in
// the form of such expectations.

import type { SimulatedRequest } from '../simulate/request.ts'
import type { RequestOutcome } from '../simulate/trace.ts'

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
      return [`backend ${outcome.upstream} ${outcome.path}`, `backend ${outcome.upstream}`]
    case 'answer':
      return outcome.location === undefined
        ? [String(outcome.status)]
        : [`${outcome.status} ${outcome.location}`, String(outcome.status)]
    case 'other':
      return [outcome.by]
  }
}
