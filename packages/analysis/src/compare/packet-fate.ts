// What becomes of a packet, in a form in which two sets of rules can be compared.

import type { Outcome } from '@kubewire/iptables-gen'
import { joinHostPort } from '@kubewire/kube-model'

/** Each end that a packet can meet, with its probability: `10.244.1.11:8080 masqueraded`, `drop`, `untouched`. */
export type Fate = ReadonlyMap<string, number>

/** Adds up the outcomes of a simulation that end alike. */
export function fateOf(outcomes: readonly Pick<Outcome, 'verdict' | 'packet' | 'probability' | 'rejectsWith'>[]): Fate {
  const fate = new Map<string, number>()
  for (const { verdict, packet, probability, rejectsWith } of outcomes) {
    const target = packet.isDnat ? joinHostPort(packet.destination.text, packet.destinationPort ?? 0) : 'untouched'
    const words = verdict === 'accept' ? [target, packet.isSnat && 'masqueraded'] : [verdict, rejectsWith]
    const end = words.filter(Boolean).join(' ')
    fate.set(end, (fate.get(end) ?? 0) + probability)
  }
  return fate
}

/** The kernel keeps probabilities in 31 bits. */
export function isSameFate(a: Fate, b: Fate): boolean {
  return a.size === b.size && [...a].every(([end, chance]) => Math.abs(chance - (b.get(end) ?? -1)) < 1e-6)
}

/** `10.244.1.11:8080 50%, 10.244.1.12:8080 50%` */
export function printFate(fate: Fate): string {
  const ends = [...fate].map(([end, chance]) =>
    fate.size === 1 ? end : `${end} ${Number((chance * 100).toFixed(3))}%`,
  )
  return ends.sort().join(', ')
}
