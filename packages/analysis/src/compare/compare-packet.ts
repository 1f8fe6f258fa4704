// Decides whether the rules saved from a running node and Kubewire's rules treat one sample packet alike, and if not,
// names the cause.

import { type IpFamily, joinHostPort } from '@kubewire/kube-model'
import type { VersionChange } from '../versions/version-changes.ts'
import { assumedDataCause, attributeToVersionChanges, type SampleResult, sameResult } from './comparison.ts'
import { isSameDistribution, printDistribution } from './packet-outcomes.ts'
import type { PacketResult } from './proxy-sides.ts'
import type { PacketDestination, PacketSource } from './sample-packets.ts'

/** What both sets of rules do with the packet of one client. */
export interface PacketResultPair {
  readonly client: PacketSource
  /** The result under the rules saved from the running node. Undefined if there are none for this IP family. */
  readonly running: PacketResult | undefined
  /** The result under Kubewire's rules. */
  readonly kubewire: PacketResult
}

/** What is known about the destination, whichever client sends the packet. */
export interface DestinationContext {
  readonly family: IpFamily
  readonly destination: PacketDestination
  /** Whether the Service's endpoints are assumed, because the input does not have them. */
  readonly hasAssumedEndpoints: boolean
  /** Whether the Service has `externalTrafficPolicy: Local`, and Kubewire drops its external traffic on this node. */
  readonly dropsExternalTraffic: boolean
  /** The changes in kube-proxy since the version that runs on the node. */
  readonly versionChanges: readonly VersionChange[]
}

/**
 * Returns the report's entry for one packet: the same, different, or not compared. In the last two cases, `witness`
 * describes the packet and both results.
 */
export function comparePacket(
  { client, running, kubewire }: PacketResultPair,
  context: DestinationContext,
): SampleResult {
  const { protocol, ip, port, service } = context.destination
  const address = joinHostPort(ip.text, port)
  const describeSample = () => ({
    subject: service ?? address,
    question: `${protocol} to ${address}${service ? ` (${service})` : ''} from ${client.name}`,
    running: running ? printResult(running) : 'not known',
    kubewire: printResult(kubewire),
  })
  const notCompared = (cause: string): SampleResult => ({ verdict: 'not compared', cause, witness: describeSample() })
  if (running === undefined) return notCompared(`the file has no IPv${context.family} rules`)
  if (running.unsupportedRule !== undefined) return notCompared('the packet meets a rule that is not understood')
  const cause = describeDifference(running, kubewire)
  if (cause === undefined) return sameResult
  // The difference may come from the assumed endpoints rather than from the rules.
  if (context.hasAssumedEndpoints) return notCompared(assumedDataCause)
  // Before kube-proxy 1.34, nftables mode dropped even in-cluster packets where `externalTrafficPolicy: Local` drops
  // external ones. If the node drops such a packet, that version change explains the difference.
  // The change is identified by its `symptoms` pattern, which matches the label `local drop`.
  const isLocalDrop = running.outcomes.has('drop') && context.dropsExternalTraffic
  const explainingChanges = isLocalDrop
    ? context.versionChanges.filter(({ symptoms }) => symptoms?.test('local drop'))
    : []
  return { verdict: 'different', cause, ...attributeToVersionChanges(explainingChanges), witness: describeSample() }
}

/** Describes how two results differ, or returns undefined if they agree. */
function describeDifference(running: PacketResult, kubewire: PacketResult): string | undefined {
  if (isSameDistribution(running.outcomes, kubewire.outcomes))
    return running.affinitySeconds === kubewire.affinitySeconds ? undefined : 'other session affinity'
  // `outcomes` maps each outcome, such as `drop` or `10.244.1.5:80 masqueraded`, to its probability.
  const runningOutcomes = [...running.outcomes.keys()].sort().join()
  const kubewireOutcomes = [...kubewire.outcomes.keys()].sort().join()
  if (runningOutcomes === kubewireOutcomes) return 'other shares of the endpoints'
  const runningTargets = runningOutcomes.replaceAll(' masqueraded', '')
  const kubewireTargets = kubewireOutcomes.replaceAll(' masqueraded', '')
  if (runningTargets === kubewireTargets) return 'other masquerading; --config must be that of the node'
  // `untouched` means that no rule translated the packet's destination.
  if (runningTargets === 'untouched') return 'only Kubewire has a rule'
  if (kubewireTargets === 'untouched') return 'only the node has a rule'
  return mayDropOrReject(running) || mayDropOrReject(kubewire) ? 'refused otherwise' : 'other endpoints'
}

function mayDropOrReject({ outcomes }: PacketResult): boolean {
  return outcomes.has('drop') || outcomes.has('reject')
}

function printResult({ outcomes, affinitySeconds, unsupportedRule }: PacketResult): string {
  if (unsupportedRule !== undefined) return `depends on ${unsupportedRule}`
  return `${printDistribution(outcomes)}${affinitySeconds === 0 ? '' : `; affinity for ${affinitySeconds} s`}`
}
