// Compares effects. An effect is one observable behaviour of a cluster, written as a question and its
// answer, such as a DNS query and its records. The modules in diff/fields list the effects of each input, and a change
// that alters no answer is not reported.

import { compareText } from '@kubewire/kube-model'
import { flattenValue } from './flatten-value.ts'

/** One observable behaviour of a cluster: a query, packet, request or setting, and its result. */
export interface ObservedEffect {
  /** The name that changes are grouped under, such as `Service shop/tea`, a host or a DNS name. */
  readonly subject: string
  /** The part of the subject, if the same question applies to several parts: for example, one path of a host. */
  readonly subjectPart?: string
  /** What is observed, such as `A`, `tcp to 10.96.4.4:80 from a pod` or `GET /coffee`. */
  readonly question: string
  readonly answer: string
  /**
   * The group of settings that `question` belongs to. Settings of one group that are added or removed together are
   * reported in one line.
   */
  readonly settingGroup?: string
  /** The answer is a default value. It counts as equal to any other default answer, and to a missing effect. */
  readonly isDefault?: boolean
  /** Returns the fields or annotations that cause the answer. Called only if the answer differs. */
  readonly findCauses?: () => readonly string[]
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
  /** The environment in which the change occurs, such as `staging`, as named in the project file kubewire.yaml. */
  readonly environment?: string
  /** A URL that matches the host and path, if they are newly exposed, are no longer reachable, or lose a protection. */
  readonly url?: string
  /** For a change of access (which clients can reach which backends): an example request that demonstrates it. */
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
  /** All added and removed address ranges, in phrases such as `now allows 203.0.113.0/24`. Absent if there are none. */
  readonly rangeChanges?: readonly string[]
  /**
   * A `kubewire explain` command that follows the request, if there is one. Add the flags that name the input before
   * running it.
   */
  readonly command?: string
}

/** Returns one effect for each leaf of a nested value, with the leaf's path as the question. */
export function effectPerField(subject: string, value: unknown): readonly ObservedEffect[] {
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
  const oldEffects = new Map(before.map((effect) => [keyOf(effect), effect]))
  const newEffects = new Map(after.map((effect) => [keyOf(effect), effect]))
  const byChange = new Map<string, ChangeInParts>()
  for (const [key, effect] of new Map([...oldEffects, ...newEffects])) {
    const [oldEffect, newEffect] = [oldEffects.get(key), newEffects.get(key)]
    if (haveEquivalentAnswers(oldEffect, newEffect)) continue
    const change = changeOf(effect, oldEffect, newEffect)
    // `change` omits `subjectPart`, so equal changes in different parts of a subject have the same text.
    const text = JSON.stringify(change)
    const { settingGroup } = effect
    const group = byChange.get(text) ?? { change, parts: [], ...(settingGroup === undefined ? {} : { settingGroup }) }
    byChange.set(text, group)
    if (effect.subjectPart !== undefined) group.parts.push(effect.subjectPart)
  }
  return sortedChanges(
    mergeSettingGroups([...byChange.values()]).map(({ change, parts }) =>
      parts.length === 0 ? change : { ...change, question: questionWithParts(change, parts) },
    ),
  )
}

function sortedChanges(changes: readonly EffectChange[]): readonly EffectChange[] {
  return changes.toSorted((a, b) => compareText(a.subject, b.subject) || compareText(a.question, b.question))
}

/** One change, with the parts of its subject (such as paths) in which it occurs. */
interface ChangeInParts {
  readonly change: EffectChange
  readonly parts: string[]
  readonly settingGroup?: string
}

/** Merges the changes of a group of settings that is enabled or disabled as a whole into one change. */
function mergeSettingGroups(entries: readonly ChangeInParts[]): readonly ChangeInParts[] {
  const mergeKeyOf = ({ change, parts, settingGroup }: ChangeInParts): string => {
    const isAddedOrRemoved = change.before === undefined || change.after === undefined
    // Any other change gets a key of its own.
    if (settingGroup === undefined || !isAddedOrRemoved) return JSON.stringify(change)
    const direction = change.before === undefined ? 'on' : 'off'
    return JSON.stringify([change.subject, parts, settingGroup, direction, change.because])
  }
  return [...Map.groupBy(entries, mergeKeyOf).values()].map((members) => {
    const first = members[0] as ChangeInParts
    if (first.settingGroup === undefined || members.length === 1) return first
    const side = first.change.before === undefined ? 'after' : 'before'
    // The questions are like `GROUP.setting`. The merged change has the question `GROUP`, and lists `setting value`.
    const prefix = `${first.settingGroup}.`
    const settings = members.map(({ change }) => `${change.question.slice(prefix.length)} ${change[side]}`)
    return { ...first, change: { ...first.change, question: first.settingGroup, [side]: settings.join(', ') } }
  })
}

function changeOf(
  { subject, question }: ObservedEffect,
  oldEffect: ObservedEffect | undefined,
  newEffect: ObservedEffect | undefined,
): EffectChange {
  const because = [...new Set([...(oldEffect?.findCauses?.() ?? []), ...(newEffect?.findCauses?.() ?? [])])]
  return {
    subject,
    question,
    ...(oldEffect === undefined ? {} : { before: printAnswer(oldEffect) }),
    ...(newEffect === undefined ? {} : { after: printAnswer(newEffect) }),
    ...(because.length === 0 ? {} : { because }),
  }
}

function questionWithParts({ question }: EffectChange, subjectParts: readonly string[]): string {
  return `${[...subjectParts].sort(compareText).join(', ')}: ${question}`
}

function haveEquivalentAnswers(oldEffect: ObservedEffect | undefined, newEffect: ObservedEffect | undefined): boolean {
  return (
    oldEffect?.answer === newEffect?.answer ||
    [oldEffect, newEffect].every((effect) => effect === undefined || effect.isDefault === true)
  )
}

function printAnswer({ answer, isDefault }: ObservedEffect): string {
  return isDefault === true ? `${answer} (the default)` : answer
}

function keyOf({ subject, subjectPart = '', question }: ObservedEffect): string {
  return `${subject}\0${subjectPart}\0${question}`
}
