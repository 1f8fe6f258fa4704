// Estimates how much an Ingress or route would add to nginx.conf and the routing table, since its settings are copied
// for each host and path. Translation uses the estimate to reject an oversized object before doing that work (see
// read/flags/budgets.ts).

import type { Ingress } from '@kubewire/kube-model'
import type { ResolvedFilters, ResolvedRule } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { byteLength } from '../../language/syntax/byte-length.ts'
import { resourceLimits, whyTooLarge } from '../flags/budgets.ts'
import type { FeatureValues } from '../model/location.ts'

/**
 * The estimated size of each host and each path of an Ingress, without annotations. It covers the first
 * `includedPathBytes` of a path, and the rest is counted separately.
 */
const bytesPerEntry = 1024
const includedPathBytes = 128
/** The routing table stores a path up to three times. */
const copiesPerPath = 3
/**
 * Comparing a host with a certificate costs time, not memory. It is charged against the size limit as this many bytes.
 */
const bytesPerCertificateComparison = 64

// Rough allowances for the overhead of the parts of a Gateway API route. A factor multiplies the part's size as JSON.
const bytesPerTarget = 512
const bytesPerHeader = 64
const bytesPerMirror = 128
const matchesFactor = 2
const externalAuthFactor = 4

/** Returns the size in bytes of one location's settings, including the content that they copied from ConfigMaps. */
export const settingsBytes: (features: FeatureValues) => number = memoizeByIdentity((features: FeatureValues) =>
  byteLength(JSON.stringify(features)),
)

/**
 * Returns why an Ingress is too large, or `undefined` if it is not. `annotationBytes` is the size of the settings from
 * its annotations, which is counted once for each host and once for each path.
 */
export function whyIngressTooLarge({ spec }: Ingress, annotationBytes: number): string | undefined {
  const { rules = [] } = spec ?? {}
  const paths = rules.flatMap(({ http }) => http?.paths ?? [])
  const entryBytes = (rules.length + paths.length) * (bytesPerEntry + annotationBytes)
  const excessPathBytes = sum(paths, ({ path }) => Math.max(byteLength(path ?? '') - includedPathBytes, 0))
  const bytes = entryBytes + copiesPerPath * excessPathBytes + certificateMatchingCost(spec)
  return whyTooLarge(bytes, 'split it, or shorten its annotations')
}

/** Reports whether matching an Ingress's hosts against its certificates would alone exceed the size limit. */
export function hasTooManyCertificates({ spec }: Ingress): boolean {
  return certificateMatchingCost(spec) > resourceLimits.maxExpandedBytes
}

/** Returns the cost, in bytes, of comparing each host that no `tls` entry lists with every certificate. */
function certificateMatchingCost(spec: Ingress['spec']): number {
  const { rules = [], tls = [] } = spec ?? {}
  const tlsHosts = new Set(tls.flatMap(({ hosts }) => hosts ?? []))
  const unlistedHosts = rules.filter(({ host = '' }) => !tlsHosts.has(host))
  return bytesPerCertificateComparison * unlistedHosts.length * tls.length
}

/**
 * Returns why a Gateway API route is too large, or `undefined` if it is not.
 *
 * @param copies - the number of listener and hostname pairs to which the route attaches
 * @param rewriteBytes - returns the size of the annotation-style settings that ExtensionRef filters attach to a
 * backend, if those settings include `rewrite-target`, and otherwise 0
 */
export function whyRouteTooLarge(
  rules: readonly ResolvedRule[],
  copies: number,
  rewriteBytes: (filters: ResolvedFilters) => number,
): string | undefined {
  const { bytesPerCopy, sharedBytes } = bytesOfRules(rules)
  let bytes = copies * bytesPerCopy + sharedBytes
  // `rewrite-target` uses the matched path as its regex, so the matches of a rule cannot share such settings. Each
  // match gets its own copy for each target (backend of the rule).
  for (const { matches, targets } of rules)
    for (const { filters } of targets) bytes += matches.length * copies * rewriteBytes(filters)
  return whyTooLarge(bytes, 'split it, or give it fewer hostnames or parents')
}

/**
 * Estimates the bytes that rules need for each listener and hostname (`bytesPerCopy`), and for their filters, which are
 * stored only once (`sharedBytes`).
 */
const bytesOfRules = memoizeByIdentity((rules: readonly ResolvedRule[]) => {
  const filters = new Set(rules.flatMap(({ targets }) => targets.map((target) => target.filters)))
  return {
    bytesPerCopy: sum(
      rules,
      ({ matches, targets }) => matchesFactor * byteLength(JSON.stringify(matches)) + bytesPerTarget * targets.length,
    ),
    sharedBytes: sum(filters, filterBytes),
  }
})

/** Estimates the stored size of one backend's filters. */
function filterBytes({
  requestHeaders,
  responseHeaders,
  redirect,
  rewrite,
  cors,
  mirrors,
  externalAuth,
}: ResolvedFilters): number {
  const headerBytes = sum(
    [...requestHeaders, ...responseHeaders],
    ({ name, value = '' }) => bytesPerHeader + byteLength(name + value),
  )
  const mirrorBytes = bytesPerMirror * mirrors.length
  const authBytes =
    externalAuth === undefined
      ? 0
      : externalAuthFactor * byteLength(JSON.stringify({ ...externalAuth, backend: undefined }))
  return headerBytes + mirrorBytes + authBytes + byteLength(JSON.stringify([redirect, rewrite, cors]))
}

function sum<T>(items: Iterable<T>, sizeOf: (item: T) => number): number {
  return [...items].reduce((total, item) => total + sizeOf(item), 0)
}
