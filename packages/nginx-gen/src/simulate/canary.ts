// Predicts, without running nginx, whether a request goes to a backend or to its canary, which an Ingress with the
// `canary` annotation defines. It mirrors lua/kubewire/canary.lua, but returns probabilities instead of choosing.

import { md5 } from '@noble/hashes/legacy.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import { compilePattern } from '../language/values/pattern.ts'
import { type Backend, backendLabel } from '../read/model/backend.ts'
import type { Model } from '../read/model/model.ts'
import { type SimulatedRequest, withRequestDefaults } from './request.ts'

/** A backend that may get a request, with the probability that it does. */
export interface ServingBackend {
  readonly backend: Backend
  readonly probability: number
  /** The reason for the choice. Absent if the backend has no usable canary. */
  readonly why?: string
  /** True if the canary's weight decides, rather than a header or a cookie. */
  readonly isByWeight?: boolean
}

/**
 * Returns the backends that may get a request that the configuration sends to `upstream`: that backend, its canary, or
 * both with their probabilities. The list is empty if the model has no such backend.
 */
export function servingBackends(
  model: Model,
  upstream: string | undefined,
  request: SimulatedRequest,
): readonly ServingBackend[] {
  const backends = backendsByName(model)
  const main = backends.get(upstream ?? '')
  if (main === undefined) return []
  // `alternatives` names the backend's canaries. Only the first is used.
  const canaryBackend = backends.get(main.alternatives[0] ?? '')
  const onlyMain = [{ backend: main, probability: 1 }]
  if (canaryBackend === undefined || canaryBackend.endpoints.length === 0) return onlyMain
  const share = shareByAffinityCookie(main, canaryBackend, request) ?? shareByCanaryRules(canaryBackend, request)
  if (share === undefined) return onlyMain
  const pair = [
    { backend: main, ...share, probability: 1 - share.probability },
    { backend: canaryBackend, ...share },
  ]
  return pair.filter(({ probability }) => probability > 0)
}

const indexCache = new WeakMap<Model, ReadonlyMap<string, Backend>>()

/** Returns the backends of a model by name. The map is cached per model. */
export function backendsByName(model: Model): ReadonlyMap<string, Backend> {
  const index = indexCache.get(model) ?? new Map(model.backends.map((backend) => [backend.name, backend]))
  indexCache.set(model, index)
  return index
}

/** The probability that the canary gets the request, with the reason. */
type CanaryShare = Omit<ServingBackend, 'backend'>

/**
 * Decides by the session affinity cookie, which keeps a client on one backend. Returns `undefined` if the cookie names
 * neither backend.
 */
function shareByAffinityCookie(
  main: Backend,
  canaryBackend: Backend,
  request: SimulatedRequest,
): CanaryShare | undefined {
  if (isPinnedTo(main, request)) return { probability: 0, why: `the affinity cookie names ${main.name}` }
  if (isPinnedTo(canaryBackend, request))
    return { probability: 1, why: `the affinity cookie names ${canaryBackend.name}` }
  return undefined
}

/**
 * Reports whether a backend has endpoints and the request's affinity cookie names it. The cookie's value is
 * `ENDPOINT|BACKEND`, where BACKEND is a hash of the backend's name.
 */
function isPinnedTo({ name, affinity, endpoints }: Backend, request: SimulatedRequest): boolean {
  if (endpoints.length === 0 || affinity === undefined) return false
  const cookie = cookieValue(withRequestDefaults(request).headers.get('cookie'), affinity.cookieName)
  if (cookie === undefined) return false
  const backendHash = /\|(.*)/.exec(cookie)?.[1]
  // Backends whose names would collide get a `~…` suffix. The cookie uses the name without it.
  const label = backendLabel(name)
  // The hash must be the one that lua/kubewire/backends.lua computes for the cookie.
  return backendHash === md5Hex(md5Hex(label) + label)
}

function md5Hex(text: string): string {
  return bytesToHex(md5(utf8ToBytes(text)))
}

/**
 * Returns the probability that the canary gets the request. `canary-by-header` takes precedence over
 * `canary-by-cookie`, and that over the weight. Returns `undefined` if the backend has no canary settings.
 */
function shareByCanaryRules({ canary }: Backend, request: SimulatedRequest): CanaryShare | undefined {
  if (canary === undefined) return undefined
  const { headers } = withRequestDefaults(request)
  // nginx reads the header through a `$http_…` variable, whose name has `_` for each `-`.
  const header = canary.header === undefined ? undefined : headers.get(canary.header.toLowerCase().replaceAll('_', '-'))
  if (canary.header !== undefined && header !== undefined) {
    const probabilityByHeader = shareByHeader(header, canary.headerValue, canary.headerPattern)
    if (probabilityByHeader !== undefined)
      return { probability: probabilityByHeader, why: `the header ${canary.header} says ${header}` }
  }
  const cookie = canary.cookie === undefined ? undefined : cookieValue(headers.get('cookie'), canary.cookie)
  if (cookie === 'always' || cookie === 'never') {
    return { probability: cookie === 'always' ? 1 : 0, why: `the cookie ${canary.cookie} says ${cookie}` }
  }
  return {
    probability: Math.min(Math.max(canary.weight / canary.weightTotal, 0), 1),
    why: `the weight is ${canary.weight} of ${canary.weightTotal}`,
    isByWeight: true,
  }
}

/** Returns 1 for the canary, 0 for the main backend, or `undefined` if the header does not decide. */
function shareByHeader(
  value: string,
  expectedValue: string | undefined,
  pattern: string | undefined,
): 0 | 1 | undefined {
  if (expectedValue !== undefined) return value === expectedValue ? 1 : undefined
  if (pattern !== undefined) {
    // If the pattern does not compile, the request goes to the main backend. Such a pattern is reported earlier, when
    // the Ingress is translated.
    const compiled = compilePattern(pattern, false)
    if (compiled === undefined) return 0
    return compiled.test(value) ? 1 : undefined
  }
  if (value === 'always') return 1
  return value === 'never' ? 0 : undefined
}

function cookieValue(header: string | undefined, name: string): string | undefined {
  const pairs = (header ?? '').split(';').map((pair) => pair.trim().split('='))
  return pairs.find(([key]) => key?.toLowerCase() === name.toLowerCase())?.[1]
}
