// Prints, parses and simulates the iptables match `-m statistic`, with which kube-proxy picks a random endpoint.

import { defineMatch, type MatchDefinition } from './define.ts'

/** `-m statistic --mode random --probability P`, which matches a random fraction of packets. */
export interface StatisticMatch {
  readonly kind: 'statistic'
  /** Between 0 and 1. The kernel stores it in steps of 1/2^31. */
  readonly probability: number
}

const steps = 0x80000000

// Precomputed text of 1/n, the probability of picking one of n endpoints, because `toFixed` is slow.
const reciprocalTexts: readonly string[] = Array.from({ length: 33 }, (_, n) => (1 / n).toFixed(10))

function printProbability(probability: number): string {
  const n = Math.round(1 / probability)
  return (1 / n === probability ? reciprocalTexts[n] : undefined) ?? probability.toFixed(10)
}

/** The simulator draws no random number. It follows both branches, each with its probability. */
export const statistic: MatchDefinition<StatisticMatch> = defineMatch<StatisticMatch>({
  kind: 'statistic',
  place: 'module',
  modules: ['statistic'],
  options: { '--mode': 1, '--probability': 1 },
  print: ({ probability }, { form }) =>
    `--mode random --probability ${
      form === 'restore' ? printProbability(probability) : (Math.round(probability * steps) / steps).toFixed(11)
    }`,
  parse: (options) => {
    const mode = options.find((option) => option.name === '--mode')?.values[0]
    const probability = options.find((option) => option.name === '--probability')
    const value = Number(probability?.values[0] ?? Number.NaN)
    if (mode !== 'random' || probability?.negated !== false || !(value >= 0 && value <= 1)) return undefined
    return { kind: 'statistic', probability: value }
  },
  holds: (match) => match.probability,
  describe: (match) => `picked at random with probability ${match.probability.toFixed(4)}`,
})
