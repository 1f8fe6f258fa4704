// Finds the policies that cannot be evaluated, and so may leave it undecided whether a Pod's connection is allowed.
// policy-index.ts combines these results with those of the NetworkPolicy rules that it can evaluate.

import { type KubeObject, printRef, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import type { Doubt } from '../cluster/doubt.ts'
import { invalidField, missingObject, printNeeds, unsimulated, withNeeds } from '../cluster/doubt-reason.ts'
import { wasListed } from '../input/completeness.ts'
import type { Input, Skipped } from '../input/input.ts'
import type { KnownPod } from '../input/known-pods.ts'
import { type PolicyGenerator, policyGenerators } from './generated-policies.ts'
import {
  type Direction,
  type NetworkPolicy,
  type PolicyEnvironment,
  type PolicyMatch,
  selectsLabels,
} from './network-policy.ts'
import { isOtherPolicy, mayOverruleNetworkPolicy, otherPolicyKinds, otherPolicyMayApply } from './other-policies.ts'
import { findUnknownField } from './unknown-fields.ts'

/** Whether a connection is allowed in one direction. */
export interface PartialDecision {
  /** `true` or `false`, or why the result is undecided. */
  readonly verdict: PolicyMatch
  /** The policy that makes the result undecided, if there is one. */
  readonly undecidedPolicy?: KubeObject | undefined
}

/** The policies of an input, and the possible sources of policies, that are not evaluated. */
interface UnevaluatedPolicies {
  readonly input: Input
  /** Policies of other APIs, such as CiliumNetworkPolicy or AdminNetworkPolicy. */
  readonly otherPolicies: readonly KubeObject[]
  /** The kinds of policy that RBAC did not allow to be listed in all namespaces. */
  readonly partlyListedKinds: readonly string[]
  /** NetworkPolicies with a field that the API does not define, such as a misspelt one. */
  readonly malformed: readonly NetworkPolicy[]
  /**
   * Sources that were skipped, such as a Helm chart that was not rendered. `policiesIn` is the namespace in which such
   * a source may define NetworkPolicies, or `*` for any.
   */
  readonly unrendered: readonly Skipped[]
  /** Objects that generate NetworkPolicies, such as a Capsule Tenant. */
  readonly generators: readonly PolicyGenerator[]
}

/** Collects the unevaluated policies. `networkPolicies` are all the standard NetworkPolicies of the input. */
export function findUnevaluatedPolicies(input: Input, networkPolicies: readonly NetworkPolicy[]): UnevaluatedPolicies {
  const kinds = ['NetworkPolicy', ...otherPolicyKinds.map(({ kind, group }) => `${kind}.${group}`)]
  return {
    input,
    otherPolicies: input.objects.filter(isOtherPolicy).map(withDefaultNamespace),
    partlyListedKinds: kinds.filter((kind) => input.partial?.[kind] !== undefined),
    malformed: networkPolicies.filter((policy) => findUnknownField(policy) !== undefined),
    unrendered: (input.skipped ?? []).filter(({ policiesIn }) => policiesIn !== undefined),
    // In a live cluster, the generated policies are already in the input.
    generators: input.isCluster ? [] : policyGenerators(input.objects),
  }
}

/**
 * Returns an undecided result if a policy of another API could apply, or if RBAC hides a kind of policy.
 *
 * @param verdict - the result of the NetworkPolicies alone
 */
export function undecidedByOtherApiOrRbac(
  { input, otherPolicies, partlyListedKinds }: UnevaluatedPolicies,
  environment: PolicyEnvironment,
  pod: KnownPod,
  direction: Direction,
  verdict: PolicyMatch,
): PartialDecision | undefined {
  // If the connection is already denied, only a kind that can override NetworkPolicy could change the result.
  const matters = (kind = ''): boolean => verdict !== false || mayOverruleNetworkPolicy(kind)
  const applicable = otherPolicies.filter(
    (policy) => matters(policy.kind) && otherPolicyMayApply(policy, pod, direction, environment),
  )
  if (applicable.length > 0) {
    const names = [...new Set(applicable.map((policy) => printRef(otherApiPolicyRef(policy))))].slice(0, 5)
    const what = `${names.join(', ')} could apply and ${names.length > 1 ? 'are' : 'is'} not evaluated`
    const doubt = notEvaluated(what, 'policy of another API')
    if (verdict === true) return { undecidedPolicy: applicable[0], verdict: doubt }
    const needs = ['a policy of another API that allows it', ...(verdict ? [printNeeds(verdict.reason)] : [])]
    return { undecidedPolicy: applicable[0], verdict: { ...doubt, reason: withNeeds(doubt.reason, ...needs) } }
  }
  // Only what could be listed counts here, even if the input is declared to be complete.
  const hiddenKind = partlyListedKinds.find((kind) => matters(kind) && !wasListed(input, kind, pod.namespace))
  if (hiddenKind === undefined) return undefined
  const what = `it needs permission to list ${hiddenKind} objects for namespace ${pod.namespace}`
  const reason = missingObject({ kind: hiddenKind, namespace: pod.namespace })
  return { verdict: { what, reason, fix: 'run it as a user with that permission' } }
}

/**
 * Returns an undecided result for each malformed, unrendered or generated NetworkPolicy that could select the Pod.
 * The caller needs these only if no known rule allows the connection, because NetworkPolicies are additive.
 */
export function undecidedByUnknownPolicies(
  { malformed, unrendered, generators }: UnevaluatedPolicies,
  { namespace, labels }: KnownPod,
  direction: Direction,
): readonly PartialDecision[] {
  return [
    ...malformed
      .filter(({ metadata, spec }) => metadata?.namespace === namespace && selectsLabels(spec?.podSelector, labels))
      .map((undecidedPolicy) => ({
        undecidedPolicy,
        verdict: {
          what: `${printRef(refOf(undecidedPolicy))} has the unknown field ${findUnknownField(undecidedPolicy)}`,
          reason: invalidField(findUnknownField(undecidedPolicy) ?? ''),
          fix: 'correct the field',
        },
      })),
    ...unrendered
      .filter(({ policiesIn }) => policiesIn === '*' || policiesIn === namespace)
      .map(({ name }) => ({
        verdict: notEvaluated(`${name} is not rendered, and may define a NetworkPolicy`, 'unrendered part'),
      })),
    ...generators
      .filter((one) => (one.namespace ?? namespace) === namespace && one.directions.includes(direction))
      .map(({ object }) => ({
        verdict: notEvaluated(
          `${printRef(refOf(object))} generates NetworkPolicies, which are not evaluated`,
          'generated policy',
        ),
      })),
  ]
}

function notEvaluated(what: string, feature: string): Doubt {
  return { what, reason: unsimulated(feature), fix: 'check that object, or try the connection' }
}

/** Returns the reference to a policy of another API, without a namespace if its kind is cluster-scoped. */
export function otherApiPolicyRef(policy: KubeObject): ReturnType<typeof refOf> {
  const { kind, name } = refOf(policy)
  return otherPolicyKinds.some((one) => one.kind === kind && !one.isNamespaced) ? { kind, name } : refOf(policy)
}
