// Estimates of what an Ingress or route adds to nginx's configuration and data, taken before anything is expanded.

import type { Ingress } from '@kubewire/kube-model'
import type { ResolvedFilters, ResolvedRule } from '@kubewire/kube-model/gateway'
import { byteLength } from '../../language/syntax/byte-length.ts'
import { budgets, whyTooLarge } from '../flags/budgets.ts'
import type { FeatureValues } from '../model/location.ts'
import { oncePerObject } from '../model/once-per-object.ts'

/** The size of the settings of one location, with what they took from ConfigMaps. */
export const settingsBytes: (features: FeatureValues) => number = oncePerObject((features: FeatureValues) =>
  byteLength(JSON.stringify(features)),
)

/** Why an Ingress is rejected for its size. Each path and host gets a copy of `annotationBytes`. */
export function whyIngressTooLarge({ spec }: Ingress, annotationBytes: number): string | undefined {
  const { rules = [] } = spec ?? {}
  const places = rules.reduce((count, { http }) => count + 1 + (http?.paths?.length ?? 0), 0)
  // A route holds its path up to three times; the size of a place includes a usual one.
  const longPaths = rules
    .flatMap(({ http }) => http?.paths ?? [])
    .reduce((bytes, { path }) => bytes + 3 * Math.max(byteLength(path ?? '') - 128, 0), 0)
  return whyTooLarge(
    places * (1024 + annotationBytes) + longPaths + comparisonBytes(spec),
    'split it, or shorten its annotations',
  )
}

/** Whether matching the hosts of an Ingress with its certificates is above the budget by itself. */
export function hasTooManyCertificates({ spec }: Ingress): boolean {
  return comparisonBytes(spec) > budgets.expandedBytes
}

/** A host that no `tls` entry lists is compared with every certificate. */
function comparisonBytes(spec: Ingress['spec']): number {
  const { rules = [], tls = [] } = spec ?? {}
  const listed = new Set(tls.flatMap(({ hosts }) => hosts ?? []))
  return 64 * rules.filter(({ host = '' }) => !listed.has(host)).length * tls.length
}

/**
 * Why a route is rejected for its size.
 *
 * @param copies - the pairs of a listener and a hostname that it attaches to
 * @param rewriteBytes - the size of the settings of ExtensionRef filters that have a `rewrite-target`, else 0
 */
export function whyRouteTooLarge(
  rules: readonly ResolvedRule[],
  copies: number,
  rewriteBytes: (filters: ResolvedFilters) => number,
): string | undefined {
  const { perCopy, once } = bytesOfRules(rules)
  let bytes = copies * perCopy + once
  // A rewrite has the path as its pattern, so its settings are rendered and stored for each match.
  for (const { matches, targets } of rules)
    for (const { filters } of targets) bytes += matches.length * copies * rewriteBytes(filters)
  return whyTooLarge(bytes, 'split it, or give it fewer hostnames or parents')
}

const bytesOfRules = oncePerObject((rules: readonly ResolvedRule[]) => {
  const sum = <T>(items: Iterable<T>, of: (item: T) => number): number =>
    [...items].reduce((total, item) => total + of(item), 0)
  const filters = new Set(rules.flatMap(({ targets }) => targets.map((target) => target.filters)))
  return {
    perCopy: sum(rules, ({ matches, targets }) => 2 * byteLength(JSON.stringify(matches)) + 512 * targets.length),
    once: sum(
      filters,
      ({ requestHeaders, responseHeaders, redirect, rewrite, cors, mirrors, externalAuth }) =>
        sum([...requestHeaders, ...responseHeaders], ({ name, value = '' }) => 64 + byteLength(name + value)) +
        byteLength(JSON.stringify([redirect, rewrite, cors])) +
        128 * mirrors.length +
        (externalAuth === undefined ? 0 : 4 * byteLength(JSON.stringify({ ...externalAuth, backend: undefined }))),
    ),
  }
})
