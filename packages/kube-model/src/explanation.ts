// An explanation is a trace of how a DNS query, a packet or an HTTP request would be handled, as a tree of steps. The
// project's simulators return one. This file defines the type and prints it.

import { escapeLine } from './escape-line.ts'
import { type ObjectRef, printRef } from './objects/meta.ts'

/** One step in a simulator's trace, with the steps nested inside it. */
export interface Explanation {
  /** Where the step happened, such as a DNS plugin, an iptables chain or an nginx location. */
  readonly where: string
  /** What happened there, in one sentence. */
  readonly what: string
  /** The reason, if it is not obvious from `what`. */
  readonly why?: string
  /** What the step changed, such as `dst 10.96.4.4:80 → 10.20.3.4:8080`. */
  readonly changed?: string
  /** The probability of this step, from 0 to 1, if it involves a random choice. */
  readonly probability?: number
  /** The Kubernetes objects that caused this step. */
  readonly origin?: readonly ObjectRef[]
  readonly steps?: readonly Explanation[]
  /**
   * A machine-readable category: `plugin` for a DNS plugin, or `detail` for a header or variable that does not affect
   * the outcome.
   */
  readonly kind?: 'plugin' | 'detail'
  /** For a DNS plugin, its name. */
  readonly name?: string
  /**
   * For a DNS plugin, its result: a response code such as `NXDOMAIN`, `next` (the query goes to the next plugin),
   * `drop` (no response), or `stream` (a response in several messages).
   */
  readonly result?: string
}

/** Prints an explanation as an indented list, with one line for each step and a final newline. */
export function printExplanation(explanation: Explanation, indent = 0): string {
  const { where, what, why, changed, probability, origin, steps = [] } = explanation
  const chance = probability === undefined || probability === 1 ? '' : ` [${printPercent(probability)}]`
  const notes = [
    ...(changed === undefined ? [] : [changed]),
    ...(why === undefined ? [] : [`because ${why}`]),
    ...(origin === undefined || origin.length === 0 ? [] : [`from ${origin.map(printRef).join(', ')}`]),
  ]
  const tail = notes.length === 0 ? '' : ` (${notes.join('; ')})`
  const line = `${'  '.repeat(indent)}${where}: ${what}${chance}${tail}`
  return `${escapeLine(line)}\n` + steps.map((step) => printExplanation(step, indent + 1)).join('')
}

/** Prints a probability from 0 to 1 as a percentage, such as `33.3%`, `50%` or, instead of rounding to all, `99.99%`. */
export function printPercent(probability: number): string {
  const rounded = [1, 2, 3, 4].map((decimals) => Number((probability * 100).toFixed(decimals)))
  return `${rounded.find((percent) => percent > 0 && percent < 100) ?? rounded[0]}%`
}
