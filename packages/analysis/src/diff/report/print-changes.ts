// Formats the changes that a diff found. A change has a `subject` (such as a host), a `question` (the request or
// setting), its result `before` and `after`, and perhaps its causes (`because`) and an example request (`witness`). As
// text, it looks like this:
//
//   host shop.example.org
//     /api: proxy.bodySize
//     - 1m (the default)
//     + 8m

import { escapeLine } from '@kubewire/kube-model'
import { markdownList, markdownRow, printJson } from '../../report/escape.ts'
import type { EffectChange } from './effect.ts'

/**
 * Formats changes as text for a terminal, as a Markdown table for a pull request, or as JSON. `notCompared` is listed
 * only in Markdown. For the result of `diff`, use `printDiff`.
 */
export function printChanges(
  changes: readonly EffectChange[],
  format: 'text' | 'markdown' | 'json',
  notCompared: readonly string[] = [],
): string {
  if (format === 'json') return printJson(changes)
  if (format === 'markdown') {
    const rows = changes.map(tableRowOf)
    const none = notCompared.length === 0 ? 'No difference.\n' : 'No difference in what was compared.\n'
    const table = `| subject | what | before | after |\n| --- | --- | --- | --- |\n${rows.join('')}`
    return (rows.length === 0 ? none : table) + markdownList('Not compared:', notCompared)
  }
  const subjects = changes.map(subjectOf)
  const lines = changes.flatMap((change, index) => [
    ...(subjects[index] === subjects[index - 1] ? [] : [subjectOf(change)]),
    `  ${headingOf(change)}${change.isAccepted ? ' (accepted)' : ''}`,
    ...(change.before === undefined ? [] : [`  - ${change.before}`]),
    ...(change.after === undefined ? [] : [`  + ${change.after}`]),
    ...witnessLines(change).map((line) => `    ${line}`),
    ...(change.curl === undefined ? [] : [`    ${change.curl}`]),
  ])
  return lines.map((line) => `${escapeLine(line)}\n`).join('')
}

function tableRowOf(change: EffectChange): string {
  const heading = change.curl === undefined ? headingOf(change) : `${headingOf(change)}: ${change.curl}`
  const description = [heading, ...witnessLines(change)].join('; ')
  return `${markdownRow([subjectOf(change), description, change.before ?? '–', change.after ?? '–'])}\n`
}

/** Reports whether two answers are equal, or one only adds the path that the backend receives (`… as /path`). */
function differOnlyInPath(a: string, b: string): boolean {
  return a === b || a.startsWith(`${b} as `) || b.startsWith(`${a} as `)
}

/** Formats the example request of a change, omitting what the change itself already shows. */
function witnessLines({ witness, question, before, after, environment }: EffectChange): readonly string[] {
  if (witness === undefined) return []
  const { client, request, fields, command } = witness
  const repeatsChange = witness.before === before && witness.after === after
  const omitsAnswers = repeatsChange || differOnlyInPath(witness.before, witness.after)
  const sample = question.includes(request) ? `for ${client}` : `${request} from ${client}`
  const lines = [omitsAnswers ? sample : `${sample}: ${witness.before} → ${witness.after}`]
  if (fields.length > 0) lines.push(`changed: ${fields.join(', ')}`)
  if (command !== undefined) lines.push(environment === undefined ? command : `${command} --env ${environment}`)
  return lines
}

function headingOf({ question, because = [] }: EffectChange): string {
  if (because.length === 0) return question
  const causes = because.join('; ')
  // The question may start with a path, as in `/tea: ...`. That path is dropped if the causes already end with it.
  const [, path, rest] = /^(\/\S*): (.*)/s.exec(question) ?? []
  return `${causes}: ${path !== undefined && causes.endsWith(` ${path}`) ? rest : question}`
}

function subjectOf({ subject, environment }: EffectChange): string {
  return environment === undefined ? subject : `${subject} in ${environment}`
}
