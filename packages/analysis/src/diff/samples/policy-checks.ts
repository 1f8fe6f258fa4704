// Chooses the sample connections for comparing the NetworkPolicies of one workload in two inputs (the old and the new
// side): one for each combination of Pod group or address range and port that the policies distinguish. A
// `SampleConnectionEnd` is one end of a connection, and its `peerBySide` has the Pod or address that represents it on
// the old and on the new side. A workload is covered even if it has no Service.

import { deepEqual, type Ip, keyOf, parseIp } from '@kubewire/kube-model'
import { rangesContain } from '../../engine/clients/client.ts'
import { peerOf } from '../../engine/clients/peers.ts'
import {
  type Direction,
  type FlowEnd,
  type PolicyPeer,
  type PolicyRule,
  policyRulesOf,
} from '../../policy/network-policy.ts'
import { sampleAddressesForCidrs, uniqueByJsonKey } from './clients.ts'
import {
  type SampleConnectionEnd,
  samplePeerPods,
  syntheticPodEnd,
  type WorkloadSides,
  workloadConnectionEnd,
} from './pod-classes.ts'
import { portsToCheck, sampleRulePorts } from './sample-ports.ts'
import { sampleLabelSets } from './selector-samples.ts'
import { hasPolicyStateChanged } from './service-pairs.ts'

/** The connections to check in one direction for the Pod under test. */
export interface PolicyChecks {
  readonly podUnderTest: SampleConnectionEnd
  readonly direction: Direction
  readonly connections: readonly PolicyConnection[]
}

/** A connection between the Pod under test and another Pod or an address. */
export interface PolicyConnection {
  readonly otherEnd: SampleConnectionEnd
  readonly protocol: string
  /** The port on the old and on the new side. They differ if the destination changed the number of a port. */
  readonly portBySide: readonly [number, number]
}

const directions = ['ingress', 'egress'] as const

/**
 * Returns the connections to check for each workload whose policies or labels differ, and for the Pods that a changed
 * policy selects but the input lacks.
 */
export function choosePolicyChecks(sides: WorkloadSides): readonly PolicyChecks[] {
  const [before, after] = sides
  if (before.context.policies.all.length + after.context.policies.all.length === 0) return []
  const checks: PolicyChecks[] = []
  const addChecks = (podUnderTest: SampleConnectionEnd, direction: Direction): void => {
    checks.push({ podUnderTest, direction, connections: sampleConnections(sides, podUnderTest, direction) })
  }
  for (const [name, newPod] of after.podsByWorkload) {
    const oldPod = before.podsByWorkload.get(name)
    if (oldPod === undefined) continue
    for (const direction of directions)
      if (hasPolicyStateChanged(sides, [peerOf(oldPod), peerOf(newPod)], direction))
        addChecks(workloadConnectionEnd(sides, newPod), direction)
  }
  for (const podUnderTest of syntheticPodsUnderTest(sides))
    for (const direction of directions) addChecks(podUnderTest, direction)
  return checks
}

/**
 * Returns synthetic Pods for the changed policies that select no Pod of the input. A remote chart or an operator may
 * create such Pods.
 */
function syntheticPodsUnderTest(sides: WorkloadSides): readonly SampleConnectionEnd[] {
  const [oldPolicies, newPolicies] = sides.map(
    ({ context }) => new Map(context.policies.all.map((policy) => [keyOf(policy), policy])),
  )
  const changed = sides.flatMap(({ context }) =>
    context.policies.all.filter(
      (policy) => !deepEqual(oldPolicies?.get(keyOf(policy))?.spec, newPolicies?.get(keyOf(policy))?.spec),
    ),
  )
  const syntheticPods = changed.flatMap((policy) => {
    const { namespace = 'default' } = policy.metadata ?? {}
    const selector = policy.spec?.podSelector ?? {}
    if (sides.some(({ context }) => context.pods.select(namespace, selector).length > 0)) return []
    const versions = [oldPolicies, newPolicies].flatMap((side) => side?.get(keyOf(policy)) ?? [])
    // The synthetic Pod declares the named ports of the ingress rules, so that those rules can match it.
    const names = portNames(versions.flatMap((one) => policyRulesOf(one, 'ingress') ?? []))
    return sampleLabelSets(selector).map(({ labels }) => syntheticPodEnd(namespace, labels, names))
  })
  return uniqueByJsonKey(syntheticPods, ({ name }) => name)
}

function sampleConnections(
  sides: WorkloadSides,
  podUnderTest: SampleConnectionEnd,
  direction: Direction,
): readonly PolicyConnection[] {
  const [oldRules = [], newRules = []] = sides.map(({ context }, sideIndex) => {
    const peer = podUnderTest.peerBySide[sideIndex]
    const policies = peer?.kind === 'pod' ? context.policies.isolatingPoliciesOf(peer.pod, direction) : []
    return policies.flatMap((policy) => policyRulesOf(policy, direction) ?? [])
  })
  const rules = [...oldRules, ...newRules]
  const peers = rules.flatMap((rule) => rule.peers)
  const oldPeers = oldRules.flatMap((rule) => rule.peers)
  const [testedPeer] = podUnderTest.peerBySide
  const namespace = testedPeer.kind === 'pod' ? testedPeer.pod.namespace : ''
  // The opposite ends: a sample from each group of Pods and of addresses that the rules distinguish.
  const otherEnds = [
    ...samplePeerPods(sides, namespace, peers, oldPeers, portNames(rules)),
    ...samplePeerAddresses(peers, oldPeers),
  ]
  const rulePorts = sampleRulePorts(rules)
  return otherEnds
    .filter(({ name }) => name !== podUnderTest.name)
    .flatMap((otherEnd) =>
      portsToCheck(direction === 'ingress' ? podUnderTest : otherEnd, rulePorts).map((port) => ({ otherEnd, ...port })),
    )
}

function portNames(rules: readonly PolicyRule[]): readonly string[] {
  const names = rules.flatMap(({ ports }) => ports.flatMap(({ port }) => (typeof port === 'string' ? port : [])))
  return [...new Set(names)]
}

/**
 * Returns one address from each group that the `ipBlock` peers distinguish.
 *
 * `wasMeantToBeDenied` marks an address that was not meant to be allowed: it is in an `except` of the old side, or
 * outside every block that is narrower than `/0`. If only the new side admits such an address, `diff` reports a lost
 * protection.
 */
function samplePeerAddresses(
  peers: readonly PolicyPeer[],
  oldPeers: readonly PolicyPeer[],
): readonly SampleConnectionEnd[] {
  const blocks = peers.flatMap(({ ipBlock }) => ipBlock ?? [])
  const specificCidrs = blocks.flatMap(({ cidr = '' }) => (cidr.endsWith('/0') ? [] : cidr))
  const excepted = oldPeers.flatMap(({ ipBlock }) => ipBlock?.except ?? [])
  return sampleAddressesForCidrs(blocks.flatMap(({ cidr = '', except = [] }) => [[cidr], except])).map((address) => {
    const peer: FlowEnd = { kind: 'address', ip: parseIp(address) as Ip }
    return {
      name: address,
      peerBySide: [peer, peer],
      wasMeantToBeDenied: rangesContain(excepted, address) || !rangesContain(specificCidrs, address),
    }
  })
}
