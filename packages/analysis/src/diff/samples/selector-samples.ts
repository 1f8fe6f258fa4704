// Chooses sample labels and namespaces for the selectors of a NetworkPolicy, so that `diff` can test a Pod on each side
// of a selector. For example, `tier NotIn (db)` gives no labels, which matches, and `tier=db`, which does not.

import type { LabelSelector, Labels } from '@kubewire/kube-model'
import { selectsLabels } from '../../policy/network-policy.ts'
import type { WorkloadIndex } from './workloads.ts'

const namespaceNameLabel = 'kubernetes.io/metadata.name'

/** The name of a synthetic namespace. No real namespace can have it. */
export const syntheticNamespaceName = '(another)'

/** A Namespace of the input, or a synthetic one that is made up to have certain labels. */
export interface SampleNamespace {
  readonly name: string
  /** Set only for a synthetic namespace. */
  readonly namespaceLabels?: Labels
  /** Whether the selector excludes the namespace, by `NotIn` or `DoesNotExist`. */
  readonly isExcludedBySelector: boolean
}

/**
 * Returns sample namespaces for a `namespaceSelector`: a matching Namespace of the input if there is one, and otherwise
 * a synthetic one.
 */
export function sampleNamespaces(
  side: WorkloadIndex,
  selector: LabelSelector | undefined,
  policyNamespace: string,
): readonly SampleNamespace[] {
  if (selector === undefined) return [{ name: policyNamespace, isExcludedBySelector: false }]
  return sampleLabelSets(selector).map(({ labels, isExcludedBySelector }) => {
    const name = knownNamespaceWith(side, labels)
    if (name !== undefined) return { name, isExcludedBySelector }
    const { [namespaceNameLabel]: selectedName, ...otherLabels } = labels
    return { name: selectedName ?? syntheticNamespaceName, namespaceLabels: otherLabels, isExcludedBySelector }
  })
}

/**
 * Returns the name of the first Namespace of the input that has these labels. Returns `undefined` if `labels` is empty,
 * if no Namespace has them, or if the labels of that Namespace are not known.
 */
function knownNamespaceWith({ context }: WorkloadIndex, labels: Labels): string | undefined {
  if (Object.keys(labels).length === 0) return undefined
  const namespace = [...context.snapshot.namespaces].find(({ metadata }) =>
    selectsLabels({ matchLabels: labels }, { ...metadata?.labels, [namespaceNameLabel]: metadata?.name ?? '' }),
  )
  const name = namespace?.metadata?.name
  return name !== undefined && context.policies.environment.namespaceLabels(name) !== undefined ? name : undefined
}

/**
 * Returns sample label sets for a selector: one that matches it, and one more for each value in its `matchExpressions`.
 * The sets for `NotIn` and `DoesNotExist` have the forbidden label, so they do not match, and are marked
 * `isExcludedBySelector`. `Exists` and `DoesNotExist` list no values, so the arbitrary value `any` is used.
 */
export function sampleLabelSets({
  matchLabels = {},
  matchExpressions = [],
}: LabelSelector = {}): readonly { readonly labels: Labels; readonly isExcludedBySelector: boolean }[] {
  const isNegative = (operator: string | undefined): boolean => operator === 'NotIn' || operator === 'DoesNotExist'
  const base: Record<string, string> = { ...matchLabels }
  for (const { key = '', operator, values } of matchExpressions)
    if (!isNegative(operator)) base[key] ??= values?.[0] ?? 'any'
  const variants = matchExpressions.flatMap(({ key = '', operator, values }) =>
    (values?.length ? values : ['any']).map((value) => ({
      labels: { ...base, [key]: value },
      isExcludedBySelector: isNegative(operator),
    })),
  )
  return [{ labels: base, isExcludedBySelector: false }, ...variants]
}
