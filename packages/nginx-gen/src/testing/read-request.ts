// Handles the short texts of request tables and the `toServe` matcher: parses a request such as `GET
// shop.example.org/cart`, and prints an outcome as the texts that a test may expect.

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
 * Returns every text with which a test may expect this outcome, the most specific first. For a redirect, these are `302
 * /login` and `302`.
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
