// Interprets the CORS headers of a simulated response as a browser would, so that `diff` compares their effect instead
// of their text. Source: the Fetch standard, "CORS check" and "CORS-preflight fetch".

import type { SimulatedRequest, Trace } from '@kubewire/nginx-gen'
import { unknownOrigin } from '../samples/sample-requests.ts'
import type { AccessAnswer, Guard } from './answer.ts'

const corsLevel = { denied: 0, allowed: 1, allowedWithCredentials: 2 }
const levelTexts = ['origin not allowed', 'origin allowed', 'origin allowed with credentials']

/**
 * Rates whether a page from `origin` may read the response. The result is a guard: a protection that `diff` reports as
 * lost if its level is higher, and so more permissive, with the new manifests than with the old ones.
 */
export function corsGuard(origin: string, { responseHeaders }: Trace): Guard {
  const allowedOrigin = responseHeaders['access-control-allow-origin']
  const offersCredentials = responseHeaders['access-control-allow-credentials'] === 'true'
  let permissiveness = corsLevel.denied
  if (allowedOrigin === origin)
    permissiveness = offersCredentials ? corsLevel.allowedWithCredentials : corsLevel.allowed
  else if (allowedOrigin === '*') permissiveness = corsLevel.allowed
  // Browsers refuse credentials with `*`. The safe fix is to list the origins, which raises the level for each of them.
  // `toleratedPermissiveness`, the highest new level that is not reported, permits that rise. It is not permitted for
  // `unknownOrigin`, a sample origin that no rule lists.
  const mayBecomeListed = allowedOrigin === '*' && offersCredentials && origin !== unknownOrigin
  return {
    name: 'CORS',
    permissiveness,
    text: levelTexts[permissiveness] ?? '',
    // Report only a higher level, and not the absence of this guard with the new manifests.
    isImplicit: true,
    ...(mayBecomeListed && { toleratedPermissiveness: corsLevel.allowedWithCredentials }),
  }
}

/**
 * Returns the CORS headers other than Allow-Origin and Allow-Credentials that a browser reads, normalized for order and
 * letter case. Returns none if the request has no origin, or its origin is not allowed. `diff` compares no guards for a
 * redirect, so in that case the result also includes the text of `corsGuard`.
 */
export function corsDetails(
  { method, headers = {} }: SimulatedRequest,
  trace: Trace,
): NonNullable<AccessAnswer['details']> {
  const { origin, 'access-control-request-method': requestedMethod } = headers
  const guard = origin === undefined ? undefined : corsGuard(origin, trace)
  if (!guard?.permissiveness) return {}
  const isRedirect = trace.outcome.kind === 'answer' && trace.outcome.location !== undefined
  const isPreflight = method === 'OPTIONS' && requestedMethod !== undefined
  const names = isPreflight ? ['allow-methods', 'allow-headers', 'max-age'] : ['expose-headers']
  const lists = Object.fromEntries(
    names.map((suffix) => {
      const name = `access-control-${suffix}`
      const text = trace.responseHeaders[name] ?? ''
      // Methods are case-sensitive.
      const items = (suffix === 'allow-methods' ? text : text.toLowerCase()).split(/[\s,]+/).filter(Boolean)
      return [`response header ${name}`, [...new Set(items)].sort().join(', ')]
    }),
  )
  return isRedirect ? { CORS: guard.text, ...lists } : lists
}
