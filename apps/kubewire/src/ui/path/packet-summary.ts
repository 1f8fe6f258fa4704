// Sums up a packet's trace through kube-proxy's iptables rules as a headline, such as "Reaches one of 3 endpoints",
// with remarks. A trace has several outcomes if a rule picks an endpoint at random.

import type { Outcome, Trace } from '@kubewire/iptables-gen'
import { joinHostPort } from '@kubewire/kube-model'
import type { ObjectIndex } from './object-index.ts'
import type { TraceResult } from './path.ts'

/** Sums up all outcomes. `isCut` means that the simulator reached its branch limit. */
export function summarizeOutcomes(
  { outcomes, isCut }: Trace,
  objectIndex: ObjectIndex,
): Pick<TraceResult, 'headline' | 'tone' | 'remarks'> {
  const endpointNames = distinct(
    outcomes
      .filter(reachesEndpoint)
      .map(({ packet }) => objectIndex.describeEndpoint(packet.destination.text, packet.destinationPort).name),
  )
  const untranslatedOutcomes = distinct(
    outcomes.filter((outcome) => !reachesEndpoint(outcome)).map(describeUntranslated),
  )
  const reaches =
    endpointNames.length === 1 ? `reaches ${endpointNames[0]}` : `reaches one of ${endpointNames.length} endpoints`
  const text = [...(endpointNames.length === 0 ? [] : [reaches]), ...untranslatedOutcomes].join(', or ')
  const assumptions = distinct(outcomes.flatMap((outcome) => outcome.assumptions))
  const acceptedTone = endpointNames.length > 0 ? 'good' : 'plain'
  return {
    headline: text === '' ? 'Result unknown' : `${text.charAt(0).toUpperCase()}${text.slice(1)}`,
    tone: outcomes.some(({ verdict }) => verdict !== 'accept') ? 'bad' : acceptedTone,
    remarks: [
      ...sourceRemark(outcomes),
      ...(assumptions.length === 0 ? [] : [`assuming ${assumptions.join(' and ')}`]),
      ...(isCut ? ['some branches are omitted'] : []),
    ],
  }
}

function distinct(texts: readonly string[]): readonly string[] {
  return [...new Set(texts)]
}

function describeUntranslated({ verdict, rejectsWith, packet }: Outcome): string {
  if (verdict === 'drop') return 'is dropped'
  if (verdict === 'reject') return `is rejected${rejectsWith === undefined ? '' : ` with ${rejectsWith}`}`
  return `continues to ${destinationOf(packet)} without DNAT`
}

function sourceRemark(outcomes: readonly Outcome[]): readonly string[] {
  const reached = outcomes.filter(({ verdict }) => verdict === 'accept')
  if (reached.length === 0) return []
  const masqueraded = reached.filter(({ packet }) => packet.isSnat).length
  if (masqueraded === reached.length) return ['masqueraded: the source becomes an IP of this node']
  return [masqueraded === 0 ? 'the source IP is preserved' : 'masqueraded on some branches']
}

function reachesEndpoint({ verdict, packet }: Outcome): boolean {
  return verdict === 'accept' && packet.isDnat
}

export function destinationOf({ destination, destinationPort }: Outcome['packet']): string {
  return hostPort(destination.text, destinationPort)
}

export function hostPort(address: string, port: number | undefined): string {
  return port === undefined ? address : joinHostPort(address, port)
}
