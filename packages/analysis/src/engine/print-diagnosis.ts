// Formats the result of `explain` as text: the verdict, the cause, the fix, and one line for each step of the
// connection.

import { escapeLine, printExplanation, printRef } from '@kubewire/kube-model'
import { type Cause, type Diagnosis, furtherFailures } from './hop.ts'

const marks = { reaches: 'ok', fails: 'FAILS', partly: 'PARTLY', unknown: '?' } as const

/**
 * Prints the result of `explain` as the command line does. `isVerbose` adds the details of each hop (step of the
 * connection).
 */
export function printDiagnosis(
  { verdict, summary, cause, fix, hops, notes, assumptions = [] }: Diagnosis,
  options: { readonly isVerbose?: boolean } = {},
): string {
  const line = (text: string): string => `${escapeLine(text)}\n`
  const subject = subjectOf(cause)
  const repeatsSummary = summary.endsWith(`: ${cause?.message}`)
  const message = subject !== '' && repeatsSummary ? '' : cause?.message
  return [
    line(`${verdict}: ${summary}`),
    cause === undefined ? '' : line(`cause: ${[subject, message].filter(Boolean).join(': ')}`),
    fix === undefined ? '' : line(`${verdict === 'unknown' ? 'to decide it' : 'fix'}: ${fix}`),
    ...furtherFailures(hops).flatMap((hop) => [
      line(`also: ${[subjectOf(hop.cause), hop.cause?.message].filter(Boolean).join(': ')}`),
      line(`fix: ${hop.fix}`),
    ]),
    ...hops.flatMap((hop) => [
      line(`  ${marks[hop.verdict].padEnd(7)}${hop.stage.padEnd(8)}${hop.what}`),
      ...(options.isVerbose ? (hop.steps ?? []).map((step) => printExplanation(step, 5)) : []),
    ]),
    assumptions.length === 0 ? '' : line('The configuration allows it; nothing was sent. It still fails unless:'),
    ...assumptions.flatMap(({ what, check }) => [line(`  ${what}`), line(`    ${check}`)]),
    ...notes.map((note) => line(`note: ${note}`)),
  ].join('')
}

/** Formats where a cause lies: its object, field, file and line. Returns an empty string if it names no object. */
function subjectOf({ object, field, position }: Partial<Cause> = {}): string {
  const location = position === undefined ? '' : ` (${position.file}:${position.line})`
  return object === undefined ? '' : `${[printRef(object), field].join(' ').trim()}${location}`
}
