// Formats the result of `explain` as text: the verdict, the cause, the fix, and one line for each step of the
// connection.

import { escapeLine, printExplanation, printRef } from '@kubewire/kube-model'
import { type Cause, type Diagnosis, furtherFailures } from './hop.ts'

const verdictMarks = { reaches: 'ok', fails: 'FAILS', partly: 'PARTLY', unknown: '?' } as const

/**
 * Prints the result of `explain` as the command line does. `isVerbose` adds the details of each hop.
 */
export function printDiagnosis(
  { verdict, summary, cause, fix, hops, notes, assumptions = [] }: Diagnosis,
  options: { readonly isVerbose?: boolean } = {},
): string {
  const line = (text: string): string => `${escapeLine(text)}\n`
  const subject = printCauseLocation(cause)
  // Omit the cause's message if the summary already ends with it, unless that would leave the `cause:` line empty.
  const repeatsSummary = summary.endsWith(`: ${cause?.message}`)
  const message = subject !== '' && repeatsSummary ? '' : cause?.message
  return [
    line(`${verdict}: ${summary}`),
    cause === undefined ? '' : line(`cause: ${[subject, message].filter(Boolean).join(': ')}`),
    fix === undefined ? '' : line(`${verdict === 'unknown' ? 'to decide it' : 'fix'}: ${fix}`),
    // The failures other than the main cause, such as a second NetworkPolicy that also denies the connection.
    ...furtherFailures(hops).flatMap((hop) => [
      line(`also: ${[printCauseLocation(hop.cause), hop.cause?.message].filter(Boolean).join(': ')}`),
      line(`fix: ${hop.fix}`),
    ]),
    ...hops.flatMap((hop) => [
      line(`  ${verdictMarks[hop.verdict].padEnd(7)}${hop.stage.padEnd(8)}${hop.what}`),
      // An indent of 5 levels, at two spaces each, aligns the details with the `stage` column.
      ...(options.isVerbose ? (hop.steps ?? []).map((step) => printExplanation(step, 5)) : []),
    ]),
    // An assumption is a condition that the objects cannot confirm. `check` is a command that tests it.
    assumptions.length === 0 ? '' : line('The configuration allows it; nothing was sent. It still fails unless:'),
    ...assumptions.flatMap(({ what, check }) => [line(`  ${what}`), line(`    ${check}`)]),
    ...notes.map((note) => line(`note: ${note}`)),
  ].join('')
}

/** Formats where a cause lies: its object, field, file and line. Returns an empty string if it names no object. */
function printCauseLocation({ object, field, position }: Partial<Cause> = {}): string {
  const location = position === undefined ? '' : ` (${position.file}:${position.line})`
  return object === undefined ? '' : `${[printRef(object), field].join(' ').trim()}${location}`
}
