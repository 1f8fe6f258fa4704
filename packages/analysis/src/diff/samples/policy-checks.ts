// Chooses the sample connections for comparing the NetworkPolicies of one workload in two inputs (the old and the new
// side): one for each combination of Pod group or address range and port that the policies distinguish. A `Party` is
// one end of a connection, and its `peers` are the Pod or address that represents it on the old and on the new side.
// A workload is covered even if it has no Service.

import { deepEqual, type Ip, keyOf, parseIp } from '@kubewire/kube-model'
import { isListed } from '../../engine/client.ts'
import { peerOf } from '../../engine/explain-context.ts'
import { declaredPorts } from '../../input/pod-index.ts'
import { type Direction, type Peer, type PolicyPeer, type PolicyRule, rulesOf } from '../../policy/network-policy.ts'
import { addressesAround, firstOfEach } from './clients.ts'
import { labelSets, type Party, podClasses, syntheticParty, type WorkloadSides, workloadParty } from './pod-classes.ts'
import { policyProfile } from './service-pairs.ts'

/** The connections to check in one direction for the Pod under test, `subject`. */
export interface PolicyChecks {
  readonly subject: Party
  readonly direction: Direction
  readonly connections: readonly PolicyConnection[]
}

/** A connection between the Pod under test and another party. */
export interface PolicyConnection {
  readonly other: Party
  readonly protocol: string
  /** The port on the old and on the new side. They differ if the destination changed the number of a port. */
  readonly ports: readonly [number, number]
}

const directions = ['ingress', 'egress'] as const

/**
 * Returns the connections to check for each workload whose policies or labels differ, and for the Pods that a changed
 * policy selects but the input lacks.
 */
export function policyChecks(sides: WorkloadSides): readonly PolicyChecks[] {
  const [before, after] = sides
  if (before.context.policies.all.length + after.context.policies.all.length === 0) return []
  const checks: PolicyChecks[] = []
  const addChecks = (subject: Party, direction: Direction): void => {
    checks.push({ subject, direction, connections: connectionsOf(sides, subject, direction) })
  }
  // `clients` maps the name of each workload to a Pod that represents it.
  for (const [name, newPod] of after.clients) {
    const oldPod = before.clients.get(name)
    if (oldPod === undefined) continue
    for (const direction of directions) {
      // `policyProfile` has the Pod's labels and ports, and the policies that select it.
      const oldProfile = policyProfile(before, peerOf(oldPod), direction)
      const newProfile = policyProfile(after, peerOf(newPod), direction)
      if (!deepEqual(oldProfile, newProfile)) addChecks(workloadParty(sides, newPod), direction)
    }
  }
  for (const subject of absentSubjects(sides)) for (const direction of directions) addChecks(subject, direction)
  return checks
}

/**
 * Returns synthetic Pods for the changed policies that select no Pod of the input. A remote chart or an operator may
 * create such Pods.
 */
function absentSubjects(sides: WorkloadSides): readonly Party[] {
  const [oldPolicies, newPolicies] = sides.map(
    ({ context }) => new Map(context.policies.all.map((policy) => [keyOf(policy), policy])),
  )
  const changed = sides.flatMap(({ context }) =>
    context.policies.all.filter(
      (policy) => !deepEqual(oldPolicies?.get(keyOf(policy))?.spec, newPolicies?.get(keyOf(policy))?.spec),
    ),
  )
  const subjects = changed.flatMap((policy) => {
    const { namespace = 'default' } = policy.metadata ?? {}
    const selector = policy.spec?.podSelector ?? {}
    if (sides.some(({ context }) => context.pods.select(namespace, selector).length > 0)) return []
    const versions = [oldPolicies, newPolicies].flatMap((side) => side?.get(keyOf(policy)) ?? [])
    // The synthetic Pod declares the named ports of the ingress rules, so that those rules can match it.
    const names = portNames(versions.flatMap((one) => rulesOf(one, 'ingress') ?? []))
    return labelSets(selector).map(({ labels }) => syntheticParty(namespace, labels, names))
  })
  return firstOfEach(subjects, ({ name }) => name)
}

function connectionsOf(sides: WorkloadSides, subject: Party, direction: Direction): readonly PolicyConnection[] {
  const [oldRules = [], newRules = []] = sides.map(({ context }, sideIndex) => {
    const peer = subject.peers[sideIndex]
    const policies = peer?.kind === 'pod' ? context.policies.isolating(peer.pod, direction) : []
    return policies.flatMap((policy) => rulesOf(policy, direction) ?? [])
  })
  const rules = [...oldRules, ...newRules]
  const peers = rules.flatMap((rule) => rule.peers)
  const oldPeers = oldRules.flatMap((rule) => rule.peers)
  const [subjectPeer] = subject.peers
  const namespace = subjectPeer.kind === 'pod' ? subjectPeer.pod.namespace : ''
  // The opposite ends: a sample from each group of Pods and of addresses that the rules distinguish.
  const others = [
    ...podClasses(sides, namespace, peers, oldPeers, portNames(rules)),
    ...addressClasses(peers, oldPeers),
  ]
  const listed = listedPorts(rules)
  return others
    .filter(({ name }) => name !== subject.name)
    .flatMap((other) => portsTo(direction === 'ingress' ? subject : other, listed).map((port) => ({ other, ...port })))
}

function portNames(rules: readonly PolicyRule[]): readonly string[] {
  const names = rules.flatMap(({ ports }) => ports.flatMap(({ port }) => (typeof port === 'string' ? port : [])))
  return [...new Set(names)]
}

/**
 * Returns one address from each group that the `ipBlock` peers distinguish.
 *
 * `isExcluded` marks an address that was not meant to be allowed: it is in an `except` of the old side, or outside
 * every block that is narrower than `/0`. If only the new side admits such an address, `diff` reports a lost
 * protection.
 */
function addressClasses(peers: readonly PolicyPeer[], oldPeers: readonly PolicyPeer[]): readonly Party[] {
  const blocks = peers.flatMap(({ ipBlock }) => ipBlock ?? [])
  const specificCidrs = blocks.flatMap(({ cidr = '' }) => (cidr.endsWith('/0') ? [] : cidr))
  const excepted = oldPeers.flatMap(({ ipBlock }) => ipBlock?.except ?? [])
  return addressesAround(blocks.flatMap(({ cidr = '', except = [] }) => [[cidr], except])).map((address) => {
    const peer: Peer = { kind: 'address', ip: parseIp(address) as Ip }
    return {
      name: address,
      peers: [peer, peer],
      isExcluded: isListed(excepted, address) || !isListed(specificCidrs, address),
    }
  })
}

interface Port {
  readonly protocol: string
  readonly port: number
}

/**
 * Returns one port from each group of port numbers that the rules treat alike, including the ports that they do not
 * list.
 */
function listedPorts(rules: readonly PolicyRule[]): readonly Port[] {
  const ranges = rules
    .flatMap(({ ports }) => ports)
    .flatMap(({ protocol, port, endPort }) =>
      typeof port === 'number' ? { protocol: protocol || 'TCP', first: port, last: endPort ?? port } : [],
    )
  // The first port of each range and the ports just outside it.
  const candidates = [
    ...ranges.map(({ protocol, first }) => ({ protocol, port: first })),
    // Port 80 is a candidate for the ports that no rule lists.
    ...['TCP', 'UDP', 'SCTP'].map((protocol) => ({ protocol, port: 80 })),
    ...ranges.flatMap(({ protocol, first, last }) => [last + 1, first - 1].map((port) => ({ protocol, port }))),
  ]
  const validPorts = candidates.filter(({ port }) => port > 0 && port < 65_536)
  // The rules treat two ports of one protocol alike if the same ranges contain them.
  const groupKeyOf = ({ protocol, port }: Port): unknown => [
    protocol,
    ranges.map((range) => range.protocol === protocol && range.first <= port && port <= range.last),
  ]
  return firstOfEach(validPorts, groupKeyOf)
}

/**
 * Returns the ports to check on a destination: its declared ports first, then those in `listed`. A port whose number
 * changed is checked with its old number on the old side and its new number on the new side.
 */
function portsTo({ peers }: Party, listed: readonly Port[]): readonly Omit<PolicyConnection, 'other'>[] {
  const [oldPorts = [], newPorts = []] = peers.map((peer) => (peer.kind === 'pod' ? declaredPorts(peer.pod) : []))
  const isIn = (ports: readonly Port[], { protocol, port }: Port): boolean =>
    ports.some((one) => one.protocol === protocol && one.port === port)
  const added = newPorts.filter((one) => !isIn(oldPorts, one))
  const renumbered = oldPorts
    .filter((one) => !isIn(newPorts, one))
    .flatMap((from) => {
      const to = added.find(({ name, protocol }) => name === from.name && protocol === from.protocol)
      return to === undefined ? [] : { from, to }
    })
  const renumberedPorts = renumbered.flatMap(({ from, to }) => [from, to])
  const allPorts = firstOfEach([...newPorts, ...oldPorts, ...listed], ({ protocol, port }) => [protocol, port])
  return [
    ...renumbered.map(({ from, to }) => ({ protocol: to.protocol, ports: [from.port, to.port] as const })),
    ...allPorts
      .filter((one) => !isIn(renumberedPorts, one))
      .map(({ protocol, port }) => ({ protocol, ports: [port, port] as const })),
  ]
}
