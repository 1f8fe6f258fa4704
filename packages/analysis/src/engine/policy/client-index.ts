// Finds the few clients whose access to a destination must be evaluated, so that listing the clients of every Service
// does not take the product of both counts.

import type { InternalInput } from '../../input/input.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { type FlowEnd, matchPeers, namespaceNameLabel, type PolicyPeer } from '../../policy/network-policy.ts'
import type { RuleResult } from '../../policy/policy-index.ts'
import { peerOf } from '../clients/peers.ts'
import type { ExplainContext } from '../explain-context.ts'
import type { Callee } from './connections.ts'

/** The clients to evaluate for one destination. All other clients have the access `others`. */
export interface ClientSelection {
  readonly toEvaluate: ReadonlySet<KnownPod>
  readonly others: 'allowed' | 'denied'
}

/** No selector matches an address, so its verdict is that of a Pod that no rule names. */
const outsider: FlowEnd = { kind: 'address' }

/** Indexes the clients, and returns a function that selects among them for a destination. */
export function createClientSelector(
  context: ExplainContext,
  clients: readonly KnownPod[],
): (callee: Callee) => ClientSelection {
  const { policies } = context
  const possibleMatchesOf = createPeerLookup(context, clients)
  const exceptions = clients.filter(createExceptionTest(context))
  const withRestrictedEgress = clients.filter((pod) => {
    const egress = policies.decide({ from: peerOf(pod), to: outsider, port: 443, protocol: 'TCP' }, 'egress')
    return egress.verdict !== true || egress.isolatingPolicies.length > 0
  })
  const everyClient: ClientSelection = { toEvaluate: new Set(clients), others: 'denied' }
  const ofOpenDestination: ClientSelection = {
    toEvaluate: new Set([...exceptions, ...withRestrictedEgress]),
    others: 'allowed',
  }
  return ({ service, endpoints, protocol }) => {
    // The policies of the assumed DNS Pod are not evaluated.
    if (service === undefined) return everyClient
    const decisions = endpoints.map(({ peer: to, port }) =>
      policies.decide({ from: outsider, to, port, protocol }, 'ingress'),
    )
    if (decisions.every(({ verdict, isolatingPolicies }) => verdict === true && isolatingPolicies.length === 0))
      return ofOpenDestination
    if (decisions.some(({ verdict }) => verdict !== false)) return everyClient
    const rules = decisions.flatMap(({ ruleResults }) => ruleResults).filter(({ portsMatch }) => portsMatch !== false)
    return { toEvaluate: new Set([...exceptions, ...rules.flatMap(possibleMatchesOf)]), others: 'denied' }
  }
}

/** Recognizes the clients that may be admitted without a rule, as their node is, or that meet a hook's policies. */
function createExceptionTest({ input }: ExplainContext): (client: KnownPod) => boolean {
  const { temporaryHooks, snapshot }: InternalInput = input
  const nodeAddresses = new Set(
    [...snapshot.nodes].flatMap(({ status }) => status?.addresses?.map(({ address }) => address) ?? []),
  )
  return ({ spec, addresses, object }) =>
    spec.hostNetwork === true ||
    addresses.some(({ text }) => nodeAddresses.has(text)) ||
    (temporaryHooks !== undefined && (object.kind === 'Job' || object.kind === 'Pod'))
}

/** Returns a function that lists the clients that a rule's peers match, or may match. */
function createPeerLookup(
  { policies }: ExplainContext,
  clients: readonly KnownPod[],
): (rule: RuleResult) => readonly KnownPod[] {
  const labelKeysOf = (labels: object = {}): string[] => Object.entries(labels).map((label) => label.join('='))
  // A key is a namespace or a label, such as `shop` or `app=tea`.
  const byKey = Map.groupBy(
    clients.flatMap((pod) => [pod.namespace, ...labelKeysOf(pod.labels)].map((key) => ({ key, pod }))),
    ({ key }) => key,
  )
  const candidatesOf = (peer: PolicyPeer, namespace: string | undefined): readonly KnownPod[] => {
    const keys =
      peer.ipBlock === undefined
        ? [...labelKeysOf(peer.podSelector?.matchLabels), ...(namespace ? [namespace] : [])]
        : []
    const [smallest] = keys.map((key) => byKey.get(key) ?? []).sort((a, b) => a.length - b.length)
    return smallest?.map(({ pod }) => pod) ?? clients
  }
  // Many policies repeat a peer, such as the ingress controller.
  const matchesByPeer = new Map<string, readonly KnownPod[]>()
  return ({ policy, rule }) =>
    rule.peers.flatMap((peer) => {
      const ownNamespace = policy.metadata?.namespace ?? ''
      const isLocal = peer.ipBlock === undefined && peer.namespaceSelector === undefined
      const namespace = isLocal ? ownNamespace : peer.namespaceSelector?.matchLabels?.[namespaceNameLabel]
      return matchesByPeer.getOrInsertComputed(JSON.stringify([peer, namespace]), () =>
        candidatesOf(peer, namespace).filter(
          (pod) => matchPeers({ ...rule, peers: [peer] }, peerOf(pod), ownNamespace, policies.environment) !== false,
        ),
      )
    })
}
