// Checks that a Pod's DNS query reaches the DNS Pods, for the DNS step of `explain` (dns-hop.ts). A NetworkPolicy or a
// kube-dns Service without endpoints can prevent that.

import type { Service } from '@kubewire/kube-model'
import { missingObject, unsimulated } from '../../cluster/doubt-reason.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { endpointSlicesOf } from '../../input/slices-of.ts'
import { policyRulesOf, typicalDnsPod } from '../../policy/network-policy.ts'
import { peerOf } from '../clients/peers.ts'
import type { ExplainContext } from '../explain-context.ts'
import { decidingHop, type Hop, weakenHop } from '../hop.ts'
import { continueAfter, nextStep, type StepPlan } from '../plan.ts'
import { labelsMatchingNoPod } from './dns-failures.ts'

/** Follows the Pod's query to the DNS Pods. Yields one hop if the query may not arrive, and none otherwise. */
export function planDnsQueryPath(context: ExplainContext, pod: KnownPod): StepPlan {
  const from = peerOf(pod)
  const service = context.snapshot.services.get('kube-dns', 'kube-system')
  const areDnsPodsKnown = service !== undefined && hasKnownDnsPods(context, service)
  const flow = { from, to: peerOf(typicalDnsPod), port: 53, protocol: 'UDP' }
  // If the DNS Pods are not known, check only the client's egress to a typical DNS Pod.
  const query = areDnsPodsKnown
    ? nextStep('service', { from, service, port: 53, protocol: 'UDP', via: 'clusterIP', endpointRole: { kind: 'dns' } })
    : nextStep('policy', { flow, directions: ['egress'] })
  return [continueAfter([query], (hops) => blockedQueryHops(context, pod, decidingHop(hops), areDnsPodsKnown))]
}

/** Reports whether the input shows the Pods behind UDP port 53 of the kube-dns Service, or shows that it has none. */
function hasKnownDnsPods(context: ExplainContext, service: Service): boolean {
  if (!service.spec?.ports?.some(({ port, protocol }) => port === 53 && protocol === 'UDP')) return false
  const pods = context.pods.select('kube-system', { matchLabels: service.spec.selector ?? labelsMatchingNoPod })
  if (pods.length > 0) return true
  if (!context.input.isCluster) return false
  // A cluster shows that there are no DNS Pods if the Service has no endpoints and all Pods of kube-system were listed.
  const hasNoEndpoints = endpointSlicesOf(context.snapshot, service).every(
    ({ endpoints = [] }) => endpoints.length === 0,
  )
  return hasNoEndpoints && context.inputHasAll('Pod', 'kube-system')
}

/**
 * Converts the hop that blocks the DNS query, if any, into a `dns` hop.
 *
 * @param areDnsPodsKnown - If false, the labels of the DNS Pods were assumed.
 */
function blockedQueryHops(
  context: ExplainContext,
  pod: KnownPod,
  blockingHop: Hop | undefined,
  areDnsPodsKnown: boolean,
): readonly Hop[] {
  if (blockingHop === undefined) return []
  const dnsHop = { ...blockingHop, stage: 'dns', what: `the DNS query: ${blockingHop.what}` } as const
  if (blockingHop.verdict !== 'fails') return [dnsHop]
  if (context.pods.select('kube-system', { matchLabels: { 'k8s-app': 'node-local-dns' } }).length > 0)
    return [
      weakenHop(dnsHop, {
        reason: unsimulated('NodeLocal DNSCache'),
        fix: 'NodeLocal DNSCache may answer it instead; try the lookup',
      }),
    ]
  if (areDnsPodsKnown) return [dnsHop]
  // The query is denied only to the assumed DNS Pod. If an egress rule allows a DNS port to other peers, those may be
  // this cluster's real DNS Pods.
  const fix = "it is denied if the DNS Pods are kube-system's k8s-app=kube-dns; add them to the input to decide it"
  const reason = missingObject({ kind: 'Pod', namespace: 'kube-system', name: 'kube-dns' })
  return [allowsOtherDnsPeers(context, pod) ? weakenHop(dnsHop, { reason, fix }) : dnsHop]
}

/** Reports whether an egress rule for the Pod allows UDP port 53 or 5353 to an `ipBlock` or a `namespaceSelector`. */
function allowsOtherDnsPeers({ policies }: ExplainContext, pod: KnownPod): boolean {
  const rules = policies.isolatingPoliciesOf(pod, 'egress').flatMap((policy) => policyRulesOf(policy, 'egress') ?? [])
  return rules.some(
    ({ ports, peers }) =>
      ports.some(({ port, protocol }) => protocol === 'UDP' && (port === 53 || port === 5353)) &&
      peers.some(({ ipBlock, namespaceSelector }) => ipBlock !== undefined || namespaceSelector !== undefined),
  )
}
