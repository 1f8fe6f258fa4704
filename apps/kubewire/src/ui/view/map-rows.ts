// Selects the Services that the web UI's map shows: applies the filter and the row limit, and groups them by namespace.

import { groupBy } from '@kubewire/kube-model'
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
  readonly found: number
  /** The number of matching Services beyond the row limit. */
  readonly left: number
}

/**
 * Returns the first `shown` Services that match the filter. Every word of the filter must occur in the Service's name,
 * namespace, type, address, ports, hosts or paths. The word `outside` matches a Service that has an entry point from
 * outside.
 */
export function mapRows(summary: ClusterSummary, filter: string, shown: number): MapRows {
  const words = filter.toLowerCase().split(/\s+/).filter(Boolean)
  const found = summary.services.filter((service) => fits(service, words))
  const isInside = ({ ways }: MapService): number => Number(ways.length === 0)
  return {
    groups: [...groupBy(found.slice(0, shown), ({ ref }) => ref.namespace ?? '')].map(([namespace, services]) => ({
      namespace,
      services: services.toSorted((a, b) => isInside(a) - isInside(b)),
    })),
    found: found.length,
    left: Math.max(0, found.length - shown),
  }
}

function fits({ ref, type, address, ports, ways }: MapService, words: readonly string[]): boolean {
  const texts = [`${ref.namespace}/${ref.name}`, type, address, ...ports, ...ways.map(({ url }) => `outside ${url}`)]
  const text = texts.join('\n').toLowerCase()
  return words.every((one) => text.includes(one))
}
