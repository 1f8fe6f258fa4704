// Simulates one DNS lookup, applying the client Pod's search list if there is one. It does no I/O, so the command line
// and the browser UI share it.

import { explainQuery, type Listener, type Query, type QueryExplanation, queryOf } from '@kubewire/dns-core'
import { typeNumber } from '@kubewire/dns-core/internal'
import type { ClusterSnapshot, Explanation, KubeObject } from '@kubewire/kube-model'
import { ArgumentError } from '../errors.ts'
import { parseConnectionEnd } from '../layers/connection-end.ts'
import { buildPodResolverConfig, findPodSpec, usesClusterDns } from '../layers/pod-resolver.ts'
import { expandSearchList } from '../layers/search-list.ts'

/** The name, record type and client of a lookup. */
export interface NameLookup {
  readonly name: string
  /** A record type such as `A`, `AAAA` or `SRV`. */
  readonly type: string
  /** An IP address, `pod/NAMESPACE/NAME`, or an empty string for no particular client. */
  readonly client: string
}

/** The queries of a lookup, in order. The last has the final answer. There are none if the Pod bypasses cluster DNS. */
export interface NameLookupResult {
  /**
   * True if the search list gave several names to query in turn, even if the first one was answered. Always false if
   * the Pod bypasses cluster DNS.
   */
  readonly usesSearchList: boolean
  readonly attempts: readonly DnsQueryAttempt[]
  /** Notes on the client Pod's non-default resolver settings and, if it bypasses cluster DNS, the names it queries. */
  readonly notes: readonly string[]
}

/** One query of a lookup, with its explanation. */
export interface DnsQueryAttempt {
  readonly name: string
  readonly query: Query
  readonly explanation: QueryExplanation
}

/**
 * Queries the candidates from the search list in turn, until one has records. Without a client Pod, the name is treated
 * as fully qualified.
 *
 * @param listener - The simulated DNS server, built from the cluster's Corefile.
 * @param objects - The objects in which to find the client Pod, or the workload that would create it.
 * @throws ArgumentError if the record type, the client or the name is invalid
 */
export async function simulateLookup(
  listener: Listener,
  snapshot: ClusterSnapshot,
  lookup: NameLookup,
  objects: Iterable<KubeObject> = snapshot.pods,
): Promise<NameLookupResult> {
  const type = typeNumber(lookup.type)
  if (type === undefined)
    throw new ArgumentError(`expected a record type such as A or SRV, found ${JSON.stringify(lookup.type)}`)
  checkName(lookup.name)
  const { address, pod } = parseClient(lookup.client, snapshot)
  // The client's port is arbitrary.
  const queryOptions = address === undefined ? {} : { client: { address, port: 53_000 } }
  const podSpec = pod === undefined ? {} : findPodSpec(objects, pod.namespace, pod.name)
  const resolver = pod && buildPodResolverConfig(podSpec, pod.namespace)
  const names = resolver === undefined ? [withTrailingDot(lookup.name)] : expandSearchList(lookup.name, resolver)
  if (!usesClusterDns(podSpec, snapshot))
    return {
      usesSearchList: false,
      attempts: [],
      notes: [...(resolver?.notes ?? []), `it queries ${names.join(', then ')}`],
    }
  const attempts: DnsQueryAttempt[] = []
  for (const name of names) {
    const query = queryOf(name, type, queryOptions)
    const explanation = await explainQuery(listener, query)
    attempts.push({ name, query, explanation })
    if (explanation.outcome === 'records') break
  }
  return { usesSearchList: names.length > 1, attempts, notes: resolver?.notes ?? [] }
}

/** Returns the lookup as one explanation tree. If `usesSearchList` is set, each query is a step under a common root. */
export function explainLookupResult({ usesSearchList, attempts, notes }: NameLookupResult): Explanation {
  const steps = attempts.map(({ explanation }) => explanation)
  const resolverSteps = notes.map((what): Explanation => ({ where: 'resolver', what }))
  const [first] = steps
  if (first === undefined)
    return {
      where: 'resolver',
      what: 'the answer is not known: this Pod does not use the cluster DNS',
      steps: resolverSteps,
    }
  if (!usesSearchList) {
    return resolverSteps.length === 0 ? first : { ...first, steps: [...resolverSteps, ...(first.steps ?? [])] }
  }
  const last = steps.at(-1)?.what ?? ''
  const what = `${steps.length} ${steps.length === 1 ? 'query' : 'queries'}, the last: ${last}`
  return { where: 'search list', what, steps: [...resolverSteps, ...steps] }
}

function parseClient(
  text: string,
  snapshot: ClusterSnapshot,
): { readonly address?: string; readonly pod?: { readonly namespace: string; readonly name: string } } {
  if (text === '') return {}
  const address = parseConnectionEnd(text, snapshot).ip.text
  const [, namespace, name] = /^pod\/([^/]+)\/(.+)$/.exec(text) ?? []
  return namespace === undefined || name === undefined ? { address } : { address, pod: { namespace, name } }
}

// Enforces the limits of RFC 1035 section 2.3.4. dig rejects such names too, so they never reach a server.
function checkName(name: string): void {
  const bare = name.replace(/\.$/, '')
  const labels = bare.split('.')
  const long = labels.find((label) => label.length > 63)
  if (long !== undefined) {
    const found = `${JSON.stringify(`${long.slice(0, 8)}…`)} with ${long.length}`
    throw new ArgumentError(`expected a label of at most 63 octets, found ${found}`)
  }
  if (bare.length > 253) throw new ArgumentError(`expected a name of at most 253 octets, found one with ${bare.length}`)
  if (bare !== '' && labels.includes(''))
    throw new ArgumentError(`expected no empty label, found ${JSON.stringify(name)}`)
}

function withTrailingDot(name: string): string {
  return name.endsWith('.') ? name : `${name}.`
}
