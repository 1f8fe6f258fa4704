// Selects the Services that the web UI's map shows: applies the filter and the row limit, and groups them by namespace.

import type { ClusterSummary, MapService } from '../engine/summarize-cluster.ts'

/** The Services of one namespace. Those with an entry point from outside come first. */
export interface MapGroup {
  readonly namespace: string
  readonly services: readonly MapService[]
}

/** The rows to draw, with counts. */
export interface MapRows {
  readonly groups: readonly MapGroup[]
  /** The number of Services that match the filter. */
  readonly matchCount: number
  /** The number of matching Services beyond the row limit. */
  readonly hiddenCount: number
}

/**
 * Returns the first `rowLimit` Services that match the filter. Every word of the filter must occur in the Service's
 * `namespace/name`, type, address, ports or entry points. An entry point, such as an Ingress path or a node port,
 * exposes a Service outside the cluster. The word `outside` matches every Service that has one.
 */
export function selectMapRows(summary: ClusterSummary, filter: string, rowLimit: number): MapRows {
  const words = filter.toLowerCase().split(/\s+/).filter(Boolean)
  const matching = summary.services.filter((service) => matchesWords(service, words))
  const sortRank = ({ entryPoints }: MapService): number => (entryPoints.length > 0 ? 0 : 1)
  return {
    groups: [...Map.groupBy(matching.slice(0, rowLimit), ({ ref }) => ref.namespace ?? '')].map(
      ([namespace, services]) => ({
        namespace,
        services: services.toSorted((a, b) => sortRank(a) - sortRank(b)),
      }),
    ),
    matchCount: matching.length,
    hiddenCount: Math.max(0, matching.length - rowLimit),
  }
}

function matchesWords({ ref, type, address, ports, entryPoints }: MapService, words: readonly string[]): boolean {
  const texts = [
    `${ref.namespace}/${ref.name}`,
    type,
    address,
    ...ports,
    ...entryPoints.map(({ url, host, addresses = [] }) => `outside ${url} ${host} ${addresses.join(' ')}`),
  ]
  const text = texts.join('\n').toLowerCase()
  return words.every((word) => text.includes(word))
}
