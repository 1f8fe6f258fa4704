// Merges the changes of a diff that repeat each other, to keep the pull request comment of print-comment.ts short. For
// example, an annotation that is removed in the environments `staging` and `prod` gives two changes but one sentence.
//
// A change has a `subject` (such as a host), a `question` (the request or setting) and its result `before` and `after`.
// Its `witness` is an example request that demonstrates it.

import type { EffectChange } from './effect.ts'

/** A change with the label of its section in the report, such as `Cut` or `Exposed (accepted)`. */
export type LabelledChange = EffectChange & { readonly label: string }

/**
 * Groups the entries by the edit that caused them. A single edit can produce entries in several sections, and in
 * several environments with different hosts and namespaces.
 */
export function groupByEdit(entries: readonly LabelledChange[]): readonly (readonly LabelledChange[])[] {
  return [...Map.groupBy(mergeByRequest(entries), editKeyOf).values()]
}

/** Merges the entries that the same example request (`witness`) demonstrates, and joins their labels. */
function mergeByRequest(entries: readonly LabelledChange[]): readonly LabelledChange[] {
  const byRequest = Map.groupBy(entries, ({ environment, subject, question, url, witness }) => {
    // A request that gets the same answer before and after does not identify the change, so `question` must match too.
    const hasSameAnswers = witness?.before === witness?.after
    return JSON.stringify([environment, url ?? subject, witness, hasSameAnswers ? question : undefined])
  })
  return [...byRequest.values()].map((group) => {
    const label = [...new Set(group.map((entry) => entry.label))].join(', ')
    return { ...(group[0] as LabelledChange), label }
  })
}

/**
 * Returns a key for grouping the entries that result from the same edit. They must have the same label, question
 * and ranges.
 * Entries with a URL and known changed fields must also share those fields, and others their subject and results.
 * Namespaces are removed from the fields: `Ingress shop/web spec.tls` becomes `Ingress web spec.tls`.
 */
function editKeyOf({ label, subject, question, before, after, url, witness }: LabelledChange): string {
  const fields = url && witness?.fields.map((field) => field.replace(/ [^ /]+\//, ' ')).join()
  return JSON.stringify([label, question, witness?.rangeChanges, fields || [subject, before, after]])
}

/** Merges the changes that are the same in several environments into one that names all of them. */
export function mergeAcrossEnvironments(changes: readonly EffectChange[]): readonly EffectChange[] {
  // The example requests are dropped, so that a difference in them does not prevent a merge.
  const withoutWitnesses = changes.map(({ witness: _witness, curl: _curl, ...change }) => change)
  const groups = Map.groupBy(withoutWitnesses, ({ environment: _, ...change }) => JSON.stringify(change))
  return [...groups.values()].map((group) => {
    const first = group[0] as EffectChange
    return first.environment ? { ...first, environment: printEnvironments(group) } : first
  })
}

export function printEnvironments(changes: readonly EffectChange[]): string {
  return [...new Set(changes.flatMap(({ environment }) => environment ?? []))].join(', ')
}
