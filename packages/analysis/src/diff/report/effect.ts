// Compares and prints effects. An effect is one observable behaviour of a cluster, written as a question and its
// answer, such as a DNS query and its records. The modules in diff/fields list the effects of each input, and a change
// that alters no answer is not reported.

import { compareText, escapeLine } from '@kubewire/kube-model'
import { markdownList, markdownRow, printJson } from '../../report/escape.ts'
import { flattenValue } from './flatten-value.ts'

/** One observable behaviour of a cluster: a query, packet, request or setting, and its result. */
export interface ObservedEffect {
  /** The name that changes are grouped under, such as `Service shop/tea`, a host or a DNS name. */
  readonly subject: string
  /** The part of the subject, if the same question applies to several parts: for example, one path of a host. */
  readonly place?: string
  /** What is observed, such as `A`, `tcp to 10.96.4.4:80 from a pod` or `GET /coffee`. */
  readonly question: string
  readonly answer: string
  /**
   * The group of settings that `question` belongs to. Settings of one group that are added or removed together are
   * reported in one line.
   */
  readonly family?: string
  /** The answer is a default value. It counts as equal to any other default answer, and to a missing effect. */
  readonly isDefault?: boolean
  /** Returns the fields or annotations that cause the answer. Called only if the answer differs. */
  readonly because?: () => readonly string[]
}

/** A query, packet or request whose result differs. `before` or `after` is absent if it does not apply to that side. */
export interface EffectChange {
  readonly subject: string
  readonly question: string
  readonly before?: string
  readonly after?: string
  /** The fields or annotations that cause the results, if known, such as `Ingress shop/front proxy-read-timeout`. */
  readonly because?: readonly string[]
  /**
   * How the request's result differs. Set only if Gateway API objects are involved, together with `curl`, a command
   * that sends the request.
   */
  readonly verdict?: 'lost-protection' | 'different' | 'implementation-specific'
  readonly curl?: string
  /** The environment of kubewire.yaml in which the change occurs. */
  readonly environment?: string
  /** For a host and path that is exposed, is cut or loses a protection: a URL that matches it. */
  readonly url?: string
  /** For a change of access: an example request that demonstrates it. */
  readonly witness?: Witness
  /** True if the change is recorded in the file of accepted changes, so that it does not fail a CI check. */
  readonly isAccepted?: boolean
}

/** An example that demonstrates a change of access: one client and one request, with the result before and after. */
export interface Witness {
  /** Such as `192.0.2.99 without credentials` or `Deployment shop/web`. */
  readonly client: string
  /** Such as `GET https://shop.example.org/` or `TCP 5432 of Service shop/db`. */
  readonly request: string
  readonly before: string
  readonly after: string
  /** The first few changed fields of the objects involved, such as `Ingress shop/web spec.tls[0].hosts[0]`. */
  readonly fields: readonly string[]
  /**
   * A `kubewire explain` command that follows the request, if there is one. Add the flags that name the input before
   * running it.
   */
  readonly command?: string
}

/** Returns one effect for each leaf of a nested value, with the leaf's path as the question. */
export function leafEffects(subject: string, value: unknown): readonly ObservedEffect[] {
  return [...flattenValue(value)].map(([question, answer]) => ({ subject, question, answer }))
}

/**
 * Returns the effects whose answers differ, sorted by subject and question. The same change in several parts of a
 * subject is reported once.
 */
export function diffEffects(
  before: readonly ObservedEffect[],
  after: readonly ObservedEffect[],
): readonly EffectChange[] {
  const old = new Map(before.map((effect) => [keyOf(effect), effect]))
  const now = new Map(after.map((effect) => [keyOf(effect), effect]))
  const byChange = new Map<string, Group>()
  for (const [key, effect] of new Map([...old, ...now])) {
    const [a, b] = [old.get(key), now.get(key)]
    if (isSame(a, b)) continue
    const change = changeOf(effect, a, b)
    const text = JSON.stringify(change)
    const { family } = effect
    const group = byChange.get(text) ?? { change, parts: [], ...(family === undefined ? {} : { family }) }
    byChange.set(text, group)
    if (effect.place !== undefined) group.parts.push(effect.place)
  }
  return sortedChanges(
    foldFamilies([...byChange.values()]).map(({ change, parts: subjectParts }) =>
      subjectParts.length === 0 ? change : { ...change, question: withParts(change, subjectParts) },
    ),
  )
}

function sortedChanges(changes: readonly EffectChange[]): readonly EffectChange[] {
  return changes.toSorted((a, b) => compareText(a.subject, b.subject) || compareText(a.question, b.question))
}

/** One change, with the parts of its subject (such as paths) in which it occurs. */
interface Group {
  readonly change: EffectChange
  readonly parts: string[]
  readonly family?: string
}

/** Merges the changes of a settings group (`family`) that is enabled or disabled as a whole into one change. */
function foldFamilies(groups: readonly Group[]): readonly Group[] {
  const folded = new Map<string, Group[]>()
  for (const group of groups) {
    const { change, parts: subjectParts, family } = group
    const isSwitched = family !== undefined && (change.before === undefined || change.after === undefined)
    const direction = change.before === undefined ? 'on' : 'off'
    const key = isSwitched
      ? JSON.stringify([change.subject, subjectParts, family, direction, change.because])
      : JSON.stringify(change)
    folded.set(key, [...(folded.get(key) ?? []), group])
  }
  return [...folded.values()].map(([first, ...others]) => {
    if (first === undefined || first.family === undefined || others.length === 0) return first as Group
    const parts = [first, ...others].map(({ change }) => change)
    const textOf = (side: 'before' | 'after'): string =>
      parts.map((part) => `${part.question.slice(`${first.family}.`.length)} ${part[side]}`).join(', ')
    const side = first.change.before === undefined ? 'after' : 'before'
    return { ...first, change: { ...first.change, question: first.family, [side]: textOf(side) } }
  })
}

function changeOf(
  { subject, question }: ObservedEffect,
  a: ObservedEffect | undefined,
  b: ObservedEffect | undefined,
): EffectChange {
  const because = [...new Set([...(a?.because?.() ?? []), ...(b?.because?.() ?? [])])]
  return {
    subject,
    question,
    ...(a === undefined ? {} : { before: printAnswer(a) }),
    ...(b === undefined ? {} : { after: printAnswer(b) }),
    ...(because.length === 0 ? {} : { because }),
  }
}

function withParts({ question }: EffectChange, subjectParts: readonly string[]): string {
  return `${[...subjectParts].sort(compareText).join(', ')}: ${question}`
}

function isSame(a: ObservedEffect | undefined, b: ObservedEffect | undefined): boolean {
  return a?.answer === b?.answer || [a, b].every((effect) => effect === undefined || effect.isDefault === true)
}

function printAnswer({ answer, isDefault }: ObservedEffect): string {
  return isDefault === true ? `${answer} (the default)` : answer
}

function keyOf({ subject, place = '', question }: ObservedEffect): string {
  return `${subject}\0${place}\0${question}`
}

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
    const rows = changes.map(
      (change) =>
        `${markdownRow([subjectOf(change), [[headingOf(change), change.curl ?? []].flat().join(': '), ...witnessLines(change)].join('; '), change.before ?? '–', change.after ?? '–'])}\n`,
    )
    const none = notCompared.length === 0 ? 'No difference.\n' : 'No difference in what was compared.\n'
    const table = `| subject | what | before | after |\n| --- | --- | --- | --- |\n${rows.join('')}`
    return (rows.length === 0 ? none : table) + markdownList('Not compared:', notCompared)
  }
  const subjects = changes.map(subjectOf)
  const lines = changes.flatMap((change, at) => [
    ...(subjects[at] === subjects[at - 1] ? [] : [subjectOf(change)]),
    `  ${headingOf(change)}${change.isAccepted ? ' (accepted)' : ''}`,
    ...(change.before === undefined ? [] : [`  - ${change.before}`]),
    ...(change.after === undefined ? [] : [`  + ${change.after}`]),
    ...witnessLines(change).map((line) => `    ${line}`),
    ...(change.curl === undefined ? [] : [`    ${change.curl}`]),
  ])
  return lines.map((line) => `${escapeLine(line)}\n`).join('')
}

/** Formats the example request of a change, omitting what the change itself already shows. */
function witnessLines({ witness, question, before, after, environment }: EffectChange): readonly string[] {
  if (witness === undefined) return []
  const { client, request, fields, command } = witness
  // Two answers count as the same if one only adds the path that the backend receives.
  const isOneAnswer = [witness.before, witness.after].some(
    (one, at, both) => one === both[1 - at] || one.startsWith(`${both[1 - at]} as `),
  )
  const isSameAnswer = (witness.before === before && witness.after === after) || isOneAnswer
  const sample = question.includes(request) ? `for ${client}` : `${request} from ${client}`
  const lines = [isSameAnswer ? sample : `${sample}: ${witness.before} → ${witness.after}`]
  if (fields.length > 0) lines.push(`changed: ${fields.join(', ')}`)
  if (command !== undefined) lines.push(environment === undefined ? command : `${command} --env ${environment}`)
  return lines
}

function headingOf({ question, because = [] }: EffectChange): string {
  if (because.length === 0) return question
  const causes = because.join('; ')
  // The cause may already end with the path of the Ingress rule, which is then not repeated.
  const [, path, rest] = /^(\/\S*): (.*)/s.exec(question) ?? []
  return `${causes}: ${path !== undefined && causes.endsWith(` ${path}`) ? rest : question}`
}

function subjectOf({ subject, environment }: EffectChange): string {
  return environment === undefined ? subject : `${subject} in ${environment}`
}
