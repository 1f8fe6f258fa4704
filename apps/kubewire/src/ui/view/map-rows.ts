// The part of the map that is drawn: Services that fit the filter, by namespace, as many as are wanted.

import { groupBy } from '@kubewire/kube-model'
import type { ClusterSummary, MapService } from '../engine/summarize-cluster.ts'

/** Services of one namespace; those with a way from outside come first. */
export interface MapGroup {
  readonly namespace: string
  readonly services: readonly MapService[]
}

/** What is drawn. */
export interface MapRows {
  readonly groups: readonly MapGroup[]
  /** Services that fit the filter. */
  readonly found: number
  /** Those among them that are not drawn yet. */
  readonly left: number
}

/**
 * Every word of the filter has to occur in the Service's name, namespace, type, address, ports, hosts or paths. The word
 * `outside` fits a Service with a way from there.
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
