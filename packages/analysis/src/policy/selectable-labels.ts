// Reduces labels to what a policy can tell apart, so that no time is spent on labels that nothing selects.

import type { KubeObject, Labels } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Input } from '../input/input.ts'

/** Returns every word outside the objects' metadata. Selectors have too many formats to parse them all. */
export function wordsOf(objects: readonly KubeObject[]): ReadonlySet<string> {
  return new Set(['', ...objects.flatMap(({ metadata: _, ...content }) => JSON.stringify(content).split(/[^\w./-]+/))])
}

/** Returns the words in the policies of any API on either side. */
export const policyWordsOf: (before: Input) => (after: Input) => ReadonlySet<string> = memoizeByIdentity(
  (before: Input) =>
    memoizeByIdentity((after: Input) =>
      wordsOf([...before.objects, ...after.objects].filter(({ kind }) => kind?.endsWith('Policy'))),
    ),
)

/** Drops the labels whose key is not among the words, and replaces such a value by `*`. */
export function selectableLabels(
  labels: Labels | undefined,
  words: ReadonlySet<string>,
): readonly string[] | undefined {
  const entries = labels && Object.entries(labels).filter(([key]) => words.has(key))
  return entries?.map(([key, value]) => `${key}=${words.has(String(value)) ? value : '*'}`).sort()
}

/** Reduces a Pod's labels to those that the policies of one input can tell apart. */
export function labelsForPolicies(input: Input, labels: Labels): readonly string[] | undefined {
  return selectableLabels(labels, policyWordsOf(input)(input))
}
