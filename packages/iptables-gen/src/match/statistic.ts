// Prints, parses and simulates the iptables match `-m statistic`, with which kube-proxy picks a random endpoint.

import { defineMatch, type MatchDefinition } from './define.ts'

/** `-m statistic --mode random --probability P`, which matches a random fraction of packets. */
export interface StatisticMatch {
  readonly kind: 'statistic'
  /** Between 0 and 1. The kernel stores it in steps of 1/2^31. */
  readonly probability: number
}

const kernelSteps = 2 ** 31

// The text of 1/n, the probability of picking one of n endpoints, at index n. It is precomputed for up to 32 endpoints,
// because `toFixed` is slow. Index 0 is only a placeholder.
const reciprocalTexts: readonly string[] = Array.from({ length: 33 }, (_, n) => (1 / n).toFixed(10))

/** Prints a probability as kube-proxy passes it to iptables-restore, with 10 decimals. */
function printRestoreProbability(probability: number): string {
  const n = Math.round(1 / probability)
  const precomputed = 1 / n === probability ? reciprocalTexts[n] : undefined
  return precomputed ?? probability.toFixed(10)
}

/** Prints a probability as iptables-save does: rounded to the value that the kernel stores, with 11 decimals. */
function printSaveProbability(probability: number): string {
  return (Math.round(probability * kernelSteps) / kernelSteps).toFixed(11)
}

/**
 * The definition of the match. `evaluate` returns the probability instead of drawing a random number, so that the
 * packet simulator can follow both outcomes: that the rule matches, and that it does not.
 */
export const statisticDefinition: MatchDefinition<StatisticMatch> = defineMatch<StatisticMatch>({
  kind: 'statistic',
  syntax: 'module',
  modules: ['statistic'],
  valueCountByOption: { '--mode': 1, '--probability': 1 },
  print: ({ probability }, { form }) => {
    const text = form === 'restore' ? printRestoreProbability(probability) : printSaveProbability(probability)
    return `--mode random --probability ${text}`
  },
  parse: (options) => {
    const mode = options.find((option) => option.name === '--mode')?.values[0]
    const probability = options.find((option) => option.name === '--probability')
    if (mode !== 'random' || probability === undefined || probability.negated) return undefined
    const value = Number(probability.values[0])
    return value >= 0 && value <= 1 ? { kind: 'statistic', probability: value } : undefined
  },
  evaluate: (match) => match.probability,
  describe: (match) => `picked at random with probability ${match.probability.toFixed(4)}`,
})
