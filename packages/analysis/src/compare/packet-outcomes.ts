// Summarizes a packet simulation as a probability distribution of outcomes, so that `proxy compare` can compare two
// rulesets whose chains differ.

import type { Outcome } from '@kubewire/iptables-gen'
import { joinHostPort } from '@kubewire/kube-model'

/**
 * The probability of each possible outcome of a packet. Keys look like `10.244.1.11:8080 masqueraded`, `drop` or
 * `untouched` (accepted without DNAT).
 */
export type OutcomeDistribution = ReadonlyMap<string, number>

/** Sums the probabilities of the simulated branches that have the same outcome. */
export function distributionOf(
  outcomes: readonly Pick<Outcome, 'verdict' | 'packet' | 'probability' | 'rejectsWith'>[],
): OutcomeDistribution {
  const distribution = new Map<string, number>()
  for (const { verdict, packet, probability, rejectsWith } of outcomes) {
    const target = packet.isDnat ? joinHostPort(packet.destination.text, packet.destinationPort ?? 0) : 'untouched'
    const parts = verdict === 'accept' ? [target, packet.isSnat && 'masqueraded'] : [verdict, rejectsWith]
    const outcomeKey = parts.filter(Boolean).join(' ')
    distribution.set(outcomeKey, (distribution.get(outcomeKey) ?? 0) + probability)
  }
  return distribution
}

/** Reports whether two distributions are equal, allowing for rounding: the kernel stores probabilities in 31 bits. */
export function isSameDistribution(a: OutcomeDistribution, b: OutcomeDistribution): boolean {
  if (a.size !== b.size) return false
  return [...a].every(([outcomeKey, probability]) => {
    const other = b.get(outcomeKey)
    return other !== undefined && Math.abs(probability - other) < 1e-6
  })
}

/** Prints a distribution, for example `10.244.1.11:8080 50%, 10.244.1.12:8080 50%`. */
export function printDistribution(distribution: OutcomeDistribution): string {
  const entries = [...distribution].map(([outcomeKey, probability]) =>
    distribution.size === 1 ? outcomeKey : `${outcomeKey} ${Number((probability * 100).toFixed(3))}%`,
  )
  return entries.sort().join(', ')
}
