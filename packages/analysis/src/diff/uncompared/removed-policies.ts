// Finds the removed NetworkPolicies whose removal no sample request shows. Another policy may cover one only in the
// files, as when the policies of two sites are read together.

import { type KubeObject, printRef, refOf } from '@kubewire/kube-model'
import type { Input } from '../../input/input.ts'
import { podIndex } from '../../input/pod-index.ts'
import { type NetworkPolicy, policyRulesOf } from '../../policy/network-policy.ts'
import { networkPolicies } from '../../policy/policy-index.ts'
import type { PolicyEntry } from '../access/entry.ts'
import { withSortedKeys } from '../report/flatten-value.ts'
import { titledListLines } from './compare-digests.ts'

const directions = ['ingress', 'egress'] as const

/** Returns what a policy does, as text. It does not depend on the policy's name. */
export function printPolicyEffect(policy: NetworkPolicy): string {
  const rules = directions.map((direction) =>
    policyRulesOf(policy, direction)?.map(({ peers, ports }) => [peers, ports]),
  )
  return JSON.stringify(withSortedKeys([policy.metadata?.namespace, policy.spec?.podSelector ?? {}, rules]))
}

/**
 * Returns a report line for the removed policies, except those that are renamed, and those for whose Pods `entries`
 * has a lost protection or a cut connection.
 */
export function describeRemovedPolicies(
  [before, after]: readonly [Input, Input],
  entries: readonly PolicyEntry[],
): readonly string[] {
  const nameOf = (policy: KubeObject): string => printRef(refOf(policy))
  const nameAndEffectOf = (policy: NetworkPolicy): string => nameOf(policy) + printPolicyEffect(policy)
  let [removed, added] = [definitionsIn(before), definitionsIn(after)]
  // Pair the unchanged definitions, then the edited ones, and then the renamed ones.
  for (const keyOf of [nameAndEffectOf, nameOf, printPolicyEffect]) {
    const candidates = Map.groupBy(added, keyOf)
    removed = removed.filter((policy) => candidates.get(keyOf(policy))?.pop() === undefined)
    added = [...candidates.values()].flat()
  }
  const reported = new Set(
    entries.flatMap(({ section, affectedWorkloads }) =>
      section === 'lostProtections' || section === 'cut' ? affectedWorkloads : [],
    ),
  )
  const isReported = (policy: NetworkPolicy): boolean =>
    podIndex(before.objects)
      .select(policy.metadata?.namespace, policy.spec?.podSelector ?? {})
      .some(({ ref }) =>
        directions.some((one) => policyRulesOf(policy, one) && reported.has(`${one} ${printRef(ref)}`)),
      )
  const names = removed.filter((policy) => !isReported(policy)).map((policy) => `${nameOf(policy)} (removed)`)
  return titledListLines('removed NetworkPolicies', [...new Set(names)].sort())
}

/** Returns every definition, since two sites may each have a copy of one policy. */
const definitionsIn = ({ objects }: Input): readonly NetworkPolicy[] =>
  objects.flatMap((object) => (object.kind === 'NetworkPolicy' ? networkPolicies([object]) : []))
