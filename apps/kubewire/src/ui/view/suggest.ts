// Autocompletion for the web UI's trace forms, in which the user describes a connection, query or request to simulate.
// Lists the possible values of a field, and ranks them against the typed text.

import type { MapEntryPoint } from '../engine/entry-points.ts'
import type { ClusterSummary } from '../engine/summarize-cluster.ts'

/** One entry of the completion list. */
export interface Suggestion {
  readonly value: string
  /** A short description, such as `pod` or the Service's type. */
  readonly hint: string
}

/**
 * The form field to complete. Each belongs to one form:
 * - `source`, `target`: the end-to-end trace.
 * - `name`, `client`: the DNS query.
 * - `from`, `to`, `node`: the connection through kube-proxy's rules.
 * - `url`: the HTTP request.
 */
export type SuggestField = 'source' | 'target' | 'name' | 'client' | 'from' | 'to' | 'url' | 'node'

/** Returns all suggestions for a field. */
export function listSuggestions(summary: ClusterSummary, field: SuggestField): readonly Suggestion[] {
  const pods = summary.pods.map((key): Suggestion => ({ value: `pod/${key}`, hint: 'pod' }))
  const nodes = summary.nodes.map((name): Suggestion => ({ value: `node/${name}`, hint: 'node' }))
  switch (field) {
    case 'source':
      // A client is a Pod or workload, such as `deploy/shop/web`. The hint is its kind.
      return (summary.clients ?? []).map((value) => ({ value, hint: value.split('/')[0] ?? '' }))
    case 'target':
      return [
        ...entryPointSuggestions(summary, () => true),
        ...summary.services.map(({ ref, type, firstPort = 80 }) => ({
          value: `${ref.name}.${ref.namespace}:${firstPort}`,
          hint: type,
        })),
      ]
    case 'name':
      return summary.services.map(({ ref, type }) => ({
        value: `${ref.name}.${ref.namespace}.svc.cluster.local`,
        hint: type,
      }))
    case 'client':
      return pods
    case 'node':
      return summary.nodes.map((value) => ({ value, hint: 'node' }))
    case 'from':
      // An address reserved for documentation (RFC 5737) stands for any client outside the cluster.
      return [{ value: '192.0.2.99', hint: 'an external client' }, ...pods, ...nodes]
    case 'to':
      // Headless and ExternalName Services have no cluster IP, so kube-proxy has no rules for them.
      return summary.services
        .filter(({ address, type }) => address !== 'headless' && type !== 'ExternalName')
        .flatMap(({ ref, ports }) =>
          ports.map((port) => {
            // `port` is `http 80/TCP`, or `80/TCP` if it is unnamed. Take the name, or else the number.
            const [portName = ''] = port.split(/[ /]/)
            const value = `service/${ref.namespace}/${ref.name}${ports.length > 1 ? `:${portName}` : ''}`
            return { value, hint: port }
          }),
        )
    case 'url':
      return entryPointSuggestions(summary, ({ isStream }) => !isStream)
  }
}

/** Suggests the destination of each entry point, such as an Ingress path or a node port, once. */
function entryPointSuggestions(
  { services }: ClusterSummary,
  isWanted: (entryPoint: MapEntryPoint) => boolean,
): readonly Suggestion[] {
  return services.flatMap(({ entryPoints, ref }) => {
    const urls = new Set(entryPoints.filter(isWanted).map(({ url }) => url))
    return [...urls].map((value) => ({ value, hint: `${ref.namespace}/${ref.name}` }))
  })
}

/**
 * Returns up to `limit` suggestions that contain the typed text. Matches at the start come first, then matches after a
 * `.` or `/`, then the others.
 */
export function matchSuggestions(all: readonly Suggestion[], typed: string, limit = 8): readonly Suggestion[] {
  const searchText = typed.trim().toLowerCase()
  if (searchText === '') return all.slice(0, limit)
  const ranked = all
    .map((suggestion) => ({ suggestion, rank: rankOf(suggestion.value.toLowerCase(), searchText) }))
    .filter(({ rank }) => rank !== ranks.noMatch)
    .sort((a, b) => a.rank - b.rank)
  return ranked.slice(0, limit).map(({ suggestion }) => suggestion)
}

const ranks = { atStart: 0, afterSeparator: 1, elsewhere: 2, noMatch: 3 }

function rankOf(value: string, searchText: string): number {
  if (value.startsWith(searchText)) return ranks.atStart
  const at = value.indexOf(searchText)
  if (at < 0) return ranks.noMatch
  return /[./]/.test(value.charAt(at - 1)) ? ranks.afterSeparator : ranks.elsewhere
}
