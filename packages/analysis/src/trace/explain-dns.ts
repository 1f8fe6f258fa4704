// The public `explainDns` function, behind `kubewire dns explain`. It simulates one lookup against manifests, and adds
// hints on why a name does not resolve.

import type { Listener } from '@kubewire/dns-core'
import { reverseNameOf } from '@kubewire/dns-core/internal'
import { type ClusterSnapshot, type Explanation, parseIp } from '@kubewire/kube-model'
import type { Corefile } from '../cluster/corefile.ts'
import { createClusterDns, plainDnsListener } from '../cluster/dns-server.ts'
import { resolveCluster } from '../cluster/resolve-cluster.ts'
import { createExplainContext } from '../engine/explain-context.ts'
import { type Source, toInput } from '../input/to-input.ts'
import { assumedAddressNote } from '../layers/connection-end.ts'
import type { Explained } from './explained.ts'
import { serverBlockHints } from './hints/block-hints.ts'
import { externalCnameHints, unresolvedNameHints } from './hints/name-hints.ts'
import { resolveClientOrDestination } from './resolve-client-or-destination.ts'
import { explainLookupResult, type NameLookupResult, simulateLookup } from './simulate-lookup.ts'

/** The DNS lookup that `explainDns` traces. */
export interface DnsLookup {
  readonly name: string
  /** The record type. Defaults to `A`. */
  readonly type?: string
  /**
   * The client: an IP address, or a Pod or workload such as `deploy/tea`, whose `dnsPolicy` and `dnsConfig` then apply.
   */
  readonly client?: string
  /** The namespace of `client`, if that does not specify one. */
  readonly namespace?: string
  /** Defaults to the ConfigMap `kube-system/coredns` of the input, or else to kubeadm's Corefile. */
  readonly corefile?: Corefile | undefined
}

/**
 * Resolves a name as the cluster DNS would, and explains each query and plugin step. Nothing is sent over the network.
 */
export async function explainDns(source: Source, lookup: DnsLookup): Promise<Explained> {
  const { explanation, problems, notes } = await traceLookup(source, lookup)
  return { explanation, problems, notes }
}

/** The result of `explainDns`, with the parts from which its explanation is built. */
interface TracedLookup extends Explained {
  /** The DNS server's listener, which is already closed. */
  readonly listener: Listener
  readonly lookupResult: NameLookupResult
  readonly hints: readonly Explanation[]
  /** A clause that qualifies the answer, such as `, unless …`, or an empty string. */
  readonly caveat: string
}

/** Does the work of `explainDns`. */
export async function traceLookup(source: Source, lookup: DnsLookup): Promise<TracedLookup> {
  const input = toInput(source)
  const { type = 'A' } = lookup
  // As with `dig -x`, an address stands for its reverse name.
  const name = (type.toUpperCase() === 'PTR' && parseIp(lookup.name) && reverseNameOf(lookup.name)) || lookup.name
  // `client` becomes a full name, such as `pod/shop/tea-0`. The snapshot may gain a Pod to represent a workload.
  const {
    expandedText: client,
    snapshot,
    notes,
  } = resolveClientOrDestination(lookup.client ?? '', input, lookup.namespace || input.namespace)
  const { server, problems } = createClusterDns(
    snapshot,
    resolveCluster(input, { corefile: lookup.corefile }).dns().corefile,
  )
  try {
    const listener = plainDnsListener(server)
    const lookupResult = await simulateLookup(listener, snapshot, { name, type, client })
    const explanation = explainLookupResult(lookupResult)
    // The client's search list can turn one name into several queries. The hints are about the last one.
    const lastAttempt = lookupResult.attempts.at(-1)
    const hints: Explanation[] = []
    if (lastAttempt !== undefined) {
      hints.push(...externalCnameHints(lastAttempt.explanation))
      hints.push(...(await serverBlockHints(listener, snapshot, lastAttempt.query, lastAttempt.explanation)))
      const context = createExplainContext({ ...input, snapshot }, { corefile: lookup.corefile })
      hints.push(...(await unresolvedNameHints(context, name, lastAttempt.explanation)))
    }
    const isNotFound = lastAttempt?.explanation.outcome === 'failure'
    // Manifest files, unlike a live cluster, may lack a Service that exists.
    const isServiceMissing = !input.isCluster && isNotFound && namesOnlyMissingServices(lookupResult.attempts, snapshot)
    const caveat = isServiceMissing ? ', unless the Service is defined outside these files' : ''
    return {
      listener,
      lookupResult,
      hints,
      caveat,
      explanation: { ...explanation, what: explanation.what + caveat, steps: [...(explanation.steps ?? []), ...hints] },
      problems: [...input.problems, ...problems],
      notes: [...notes, ...(client === '' ? [] : assumedAddressNote(client, snapshot))],
    }
  } finally {
    server.close()
  }
}

/**
 * Reports whether at least one query is for `NAME.NAMESPACE.svc.cluster.local`, and none of those Services is in the
 * snapshot. Other cluster domains are not recognized.
 */
function namesOnlyMissingServices(
  queries: readonly { readonly name: string }[],
  { services }: ClusterSnapshot,
): boolean {
  const matches = queries
    .map(({ name }) => /^([^.]+)\.([^.]+)\.svc\.cluster\.local\.$/.exec(name))
    .filter((match) => match !== null)
  return matches.length > 0 && matches.every(([, name = '', namespace]) => services.get(name, namespace) === undefined)
}
