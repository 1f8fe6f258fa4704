// Effects: questions with their answers, before and after. Whatever changes no answer is no difference.

import { compareText, escapeLine } from '@kubewire/kube-model'
import { markdownList, markdownRow, printJson } from '../../report/escape.ts'
import { flattenValue } from './flatten-value.ts'

/** One question about a cluster and what comes out. */
export interface Effect {
  /** What it is about, for grouping: `Service shop/tea`, a host, a name. */
  readonly subject: string
  /** Where of the subject, when the same may be asked of several: the path of a host. */
  readonly place?: string
  /** The question: `A`, `tcp to 10.96.4.4:80 from a pod`, `GET /coffee`. */
  readonly question: string
  readonly answer: string
  /** What `question` is a part of: parts that all come or go with it are told in one line. */
  readonly family?: string
  /** Nobody asked for anything else: equal to every other such answer, and to there being no such question. */
  readonly isDefault?: boolean
  /** What of the objects makes it so; asked only where the answer differs. */
  readonly because?: () => readonly string[]
}

/** A query, packet or request whose result differs. `before` or `after` is absent if it does not apply to that side. */
export interface EffectChange {
  readonly subject: string
  readonly question: string
  readonly before?: string
  readonly after?: string
  /** What of the objects makes the answers so, where it is known: `Ingress shop/front proxy-read-timeout`. */
  readonly because?: readonly string[]
  /** With Gateway API objects: how a request differs, and a shell command that sends it. */
  readonly verdict?: 'lost-protection' | 'different' | 'implementation-specific'
  readonly curl?: string
  /** The environment of kubewire.yaml in which it differs. */
  readonly environment?: string
  /** For a host and path that is exposed, closed or loses a protection: a URL that it matches. */
  readonly url?: string
  /** For a change of access: what proves it. */
  readonly witness?: Witness
  /** The file of accepted changes records it, so it does not fail. */
  readonly isAccepted?: boolean
}

/** One client and one request that the two sides answer differently. */
export interface Witness {
  /** Such as `192.0.2.99 without credentials` or `Deployment shop/web`. */
  readonly client: string
  /** Such as `GET https://shop.example.org/` or `TCP 5432 of Service shop/db`. */
  readonly request: string
  readonly before: string
  readonly after: string
  /** The first few changed fields of the objects that decide, such as `Ingress shop/web spec.tls[0].hosts[0]`. */
  readonly fields: readonly string[]
  /** The `kubewire explain` command that follows it, if there is one. It lacks the flags that name the input. */
  readonly command?: string
}

/** One effect for each leaf of a value. */
export function leafEffects(subject: string, value: unknown): readonly Effect[] {
  return [...flattenValue(value)].map(([question, answer]) => ({ subject, question, answer }))
}

/** The differences, by subject and question; what differs alike in several places is one. */
export function diffEffects(before: readonly Effect[], after: readonly Effect[]): readonly EffectChange[] {
  const old = new Map(before.map((effect) => [keyOf(effect), effect]))
  const now = new Map(after.map((effect) => [keyOf(effect), effect]))
  const alike = new Map<string, Group>()
  for (const [key, effect] of new Map([...old, ...now])) {
    const [a, b] = [old.get(key), now.get(key)]
    if (isSame(a, b)) continue
    const change = changeOf(effect, a, b)
    const text = JSON.stringify(change)
    const { family } = effect
    const group = alike.get(text) ?? { change, places: [], ...(family === undefined ? {} : { family }) }
    alike.set(text, group)
    if (effect.place !== undefined) group.places.push(effect.place)
  }
  return sortedChanges(
    foldFamilies([...alike.values()]).map(({ change, places }) =>
      places.length === 0 ? change : { ...change, question: placed(change, places) },
    ),
  )
}

/** By subject and question. */
function sortedChanges(changes: readonly EffectChange[]): readonly EffectChange[] {
  return changes.toSorted((a, b) => compareText(a.subject, b.subject) || compareText(a.question, b.question))
}

interface Group {
  readonly change: EffectChange
  readonly places: string[]
  readonly family?: string
}

/** Changes of one family that is switched on or off as a whole, as one change. */
function foldFamilies(groups: readonly Group[]): readonly Group[] {
  const folded = new Map<string, Group[]>()
  for (const group of groups) {
    const { change, places, family } = group
    const isSwitched = family !== undefined && (change.before === undefined || change.after === undefined)
    const way = change.before === undefined ? 'on' : 'off'
    const key = isSwitched
      ? JSON.stringify([change.subject, places, family, way, change.because])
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

function changeOf({ subject, question }: Effect, a: Effect | undefined, b: Effect | undefined): EffectChange {
  const because = [...new Set([...(a?.because?.() ?? []), ...(b?.because?.() ?? [])])]
  return {
    subject,
    question,
    ...(a === undefined ? {} : { before: shown(a) }),
    ...(b === undefined ? {} : { after: shown(b) }),
    ...(because.length === 0 ? {} : { because }),
  }
}

function placed({ question }: EffectChange, places: readonly string[]): string {
  return `${[...places].sort(compareText).join(', ')}: ${question}`
}

function isSame(a: Effect | undefined, b: Effect | undefined): boolean {
  return a?.answer === b?.answer || [a, b].every((effect) => effect === undefined || effect.isDefault === true)
}

function shown({ answer, isDefault }: Effect): string {
  return isDefault === true ? `${answer} (the default)` : answer
}

function keyOf({ subject, place = '', question }: Effect): string {
  return `${subject}\0${place}\0${question}`
}

/** Differences as text for a terminal, Markdown for a pull request, or JSON. */
export function printChanges(
  changes: readonly EffectChange[],
  format: 'text' | 'markdown' | 'json',
  notCompared: readonly string[] = [],
): string {
  if (format === 'json') return printJson(changes)
  if (format === 'markdown') {
    const rows = changes.map(
      (change) =>
        `${markdownRow([subjectOf(change), [[headOf(change), change.curl ?? []].flat().join(': '), ...witnessLines(change)].join('; '), change.before ?? '–', change.after ?? '–'])}\n`,
    )
    const none = notCompared.length === 0 ? 'No difference.\n' : 'No difference in what was compared.\n'
    const table = `| subject | what | before | after |\n| --- | --- | --- | --- |\n${rows.join('')}`
    return (rows.length === 0 ? none : table) + markdownList('Not compared:', notCompared)
  }
  const subjects = changes.map(subjectOf)
  const lines = changes.flatMap((change, at) => [
    ...(subjects[at] === subjects[at - 1] ? [] : [subjectOf(change)]),
    `  ${headOf(change)}${change.isAccepted ? ' (accepted)' : ''}`,
    ...(change.before === undefined ? [] : [`  - ${change.before}`]),
    ...(change.after === undefined ? [] : [`  + ${change.after}`]),
    ...witnessLines(change).map((line) => `    ${line}`),
    ...(change.curl === undefined ? [] : [`    ${change.curl}`]),
  ])
  return lines.map((line) => `${escapeLine(line)}\n`).join('')
}

/** Without what the entry itself says already. */
function witnessLines({ witness, question, before, after, environment }: EffectChange): readonly string[] {
  if (witness === undefined) return []
  const { client, request, fields, command } = witness
  // One side may know the path that the backend gets, and the other not.
  const isOneAnswer = [witness.before, witness.after].some(
    (one, at, both) => one === both[1 - at] || one.startsWith(`${both[1 - at]} as `),
  )
  const isSameAnswer = (witness.before === before && witness.after === after) || isOneAnswer
  const asked = question.includes(request) ? `for ${client}` : `${request} from ${client}`
  const lines = [isSameAnswer ? asked : `${asked}: ${witness.before} → ${witness.after}`]
  if (fields.length > 0) lines.push(`changed: ${fields.join(', ')}`)
  if (command !== undefined) lines.push(environment === undefined ? command : `${command} --env ${environment}`)
  return lines
}

function headOf({ question, because = [] }: EffectChange): string {
  if (because.length === 0) return question
  const causes = because.join('; ')
  // The rule of an Ingress ends with its path, which need not be repeated.
  const [, path, rest] = /^(\/\S*): (.*)/s.exec(question) ?? []
  return `${causes}: ${path !== undefined && causes.endsWith(` ${path}`) ? rest : question}`
}

function subjectOf({ subject, environment }: EffectChange): string {
  return environment === undefined ? subject : `${subject} in ${environment}`
}
