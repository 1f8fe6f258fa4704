// Simulates a client's DNS lookup for `kubewire explain`, which traces a connection through the cluster. It expands the
// name with the Pod's search list, and sends the queries to an in-process DNS server that runs the Corefile.
// This is the only asynchronous part of the trace, so it runs before the other steps.

import { explainQuery, type Listener, queryOf, rrType } from '@kubewire/dns-core'
import { printRecord } from '@kubewire/dns-core/internal'
import { type Explanation, type Ip, parseIp } from '@kubewire/kube-model'
import { clusterZoneOf } from '../../cluster/corefile.ts'
import { createClusterDns, plainDnsListener, withServiceNamespaces } from '../../cluster/dns-server.ts'
import { buildPodResolverConfig, usesClusterDns } from '../../layers/pod-resolver.ts'
import { expandSearchList } from '../../layers/search-list.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import { isExternalClient, isNodePeer } from '../clients/peers.ts'
import type { ExplainContext } from '../explain-context.ts'

/** The result of a simulated lookup in the cluster DNS. */
export interface SimulatedLookup extends SearchResult {
  /** The cluster domain, with a trailing dot. */
  readonly clusterZone: string
  /** The namespace in which unqualified names are resolved. */
  readonly namespace: string
  /** The names that the search list produces, in query order. */
  readonly searchListNames: readonly string[]
}

/**
 * Resolves a name as the client would. The result is empty if the client does not use the cluster DNS.
 *
 * @param defaultNamespace - The namespace to use if the client is not a Pod.
 */
export async function simulateDnsLookup(
  context: ExplainContext,
  from: FlowEnd,
  name: string,
  defaultNamespace: string,
): Promise<SimulatedLookup> {
  const clusterZone = clusterZoneOf(context.cluster.dns().corefile)
  const { spec = {}, namespace = defaultNamespace } = from.kind === 'pod' ? from.pod : {}
  const isOutsidePodNetwork = isNodePeer(context, from) || isExternalClient(context, from)
  if (isOutsidePodNetwork || !usesClusterDns(spec, context.snapshot))
    return {
      clusterZone,
      namespace,
      searchListNames: [],
      steps: [],
      addresses: [],
      resolvedName: '',
      isForwarded: false,
    }
  const searchListNames = expandSearchList(name, buildPodResolverConfig(spec, namespace, clusterZone))
  return {
    clusterZone,
    namespace,
    searchListNames,
    ...(await querySearchList(context, searchListNames, from)),
  }
}

/** The result of querying the names of the search list in turn. */
interface SearchResult {
  readonly steps: readonly Explanation[]
  readonly addresses: readonly Ip[]
  /** The name from the search list that got an answer, or an empty string. */
  readonly resolvedName: string
  /** The target of a CNAME that the cluster DNS did not resolve to an address. */
  readonly unresolvedCname?: string | undefined
  /** True if any query would be forwarded to an upstream resolver. */
  readonly isForwarded: boolean
}

/** Queries each name in turn, until one has an address or an unresolved CNAME. */
async function querySearchList(
  context: ExplainContext,
  names: readonly string[],

  from: FlowEnd,
): Promise<SearchResult> {
  const { runnable, note } = context.cluster.dns()
  if (note !== undefined) context.notes.add(note)
  const dns = createClusterDns(withServiceNamespaces(context.snapshot), runnable)
  try {
    const steps: Explanation[] = []
    let isForwarded = false
    for (const name of names) {
      for (const type of ['A', 'AAAA'] as const) {
        const { explanation, addresses } = await sendQuery(plainDnsListener(dns.server), name, type, from)
        // `step` keeps the fields that are shown to the user. An AAAA query is shown only if it finds an address.
        const { outcome, openAlias: unresolvedCname, zone: _, ...step } = explanation
        if (type === 'A' || addresses.length > 0) steps.push(step)
        isForwarded ||= outcome === 'forwarded'
        if (addresses.length > 0 || unresolvedCname !== undefined)
          return { steps, addresses, resolvedName: name, unresolvedCname, isForwarded }
        // Try AAAA only if the name exists but has no A record.
        if (outcome !== 'no records') break
      }
    }
    return { steps, addresses: [], resolvedName: '', isForwarded }
  } finally {
    dns.server.close()
  }
}

async function sendQuery(
  listener: Listener,
  name: string,
  type: 'A' | 'AAAA',
  { ip }: FlowEnd,
): Promise<{ readonly explanation: Awaited<ReturnType<typeof explainQuery>>; readonly addresses: readonly Ip[] }> {
  const query = queryOf(
    name,
    rrType[type],
    // The client's port is arbitrary.
    ip === undefined ? {} : { client: { address: ip.text, port: 53_000 } },
  )
  // The explanation does not contain the records, so the query is run again to get them.
  const explanation = await explainQuery(listener, query)
  const answer = explanation.outcome === 'records' ? await listener.answer(query) : undefined
  const records = answer?.kind === 'reply' ? answer.reply.answer : []
  const texts = records.flatMap((record) => / (?:A|AAAA) (\S+)$/.exec(printRecord(record))?.[1] ?? [])
  return { explanation, addresses: texts.sort().flatMap((text) => parseIp(text) ?? []) }
}
