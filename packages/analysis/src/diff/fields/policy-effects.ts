// The fields of NetworkPolicies, and of workloads where they decide what a name resolves to.

import { printRef, refOf } from '@kubewire/kube-model'
import type { Input } from '../../input/input.ts'
import { podIndex } from '../../input/pod-index.ts'
import { rulesOf } from '../../policy/network-policy.ts'
import { networkPolicies } from '../../policy/policy-index.ts'
import { type Effect, leafEffects } from '../report/effect.ts'
import { withSortedKeys } from '../report/flatten-value.ts'

/** The selector and the rules of each policy. */
export function policyEffects({ objects }: Input): readonly Effect[] {
  return networkPolicies(objects).flatMap((policy) => {
    const rules = (['ingress', 'egress'] as const).map((direction) => [
      direction,
      rulesOf(policy, direction) && withSortedKeys(policy.spec?.[direction] ?? []),
    ])
    return leafEffects(printRef(refOf(policy)), {
      podSelector: JSON.stringify(withSortedKeys(policy.spec?.podSelector ?? {})),
      ...Object.fromEntries(rules),
    })
  })
}

/** What else decides where a workload's names lead. */
export function resolverEffects({ objects }: Input, other: Input): readonly Effect[] {
  const shared = new Set(podIndex(other.objects).all.map(({ ref }) => printRef(ref)))
  return podIndex(objects)
    .all.filter(({ ref }) => shared.has(printRef(ref)))
    .flatMap(({ ref, spec }) =>
      Object.entries(spec)
        .filter(([key]) => key === 'dnsConfig' || key === 'hostAliases')
        .flatMap(([key, value]) => leafEffects(printRef(ref), { [key]: value })),
    )
}
