// Summarizes the result of a simulated packet in one line: the endpoints with their probabilities, or why it reaches
// none.

import type { Outcome } from '@kubewire/iptables-gen'
import { joinHostPort } from '@kubewire/kube-model'

/**
 * Returns a line such as `10.244.1.11:8080 50%, 10.244.1.12:8080 50% masqueraded`, `drop` or `reject
 * icmp-port-unreachable`. A packet that is accepted without DNAT gives `untouched`.
 */
export function summarizeOutcomes(outcomes: readonly Outcome[]): string {
  const parts = outcomes.map(({ verdict, rejectsWith, packet, probability }) => {
    if (verdict !== 'accept') return [verdict, rejectsWith].filter(Boolean).join(' ')
    if (!packet.isDnat) return 'untouched'
    const endpoint = joinHostPort(packet.destination.text, packet.destinationPort ?? 0)
    const percentage = outcomes.length === 1 ? '' : ` ${Math.round(probability * 1000) / 10}%`
    return `${endpoint}${percentage}${packet.isSnat ? ' masqueraded' : ''}`
  })
  return [...new Set(parts)].sort().join(', ')
}
