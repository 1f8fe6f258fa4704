// Flattens NetworkPolicies and the DNS settings of workloads, so that `kubewire diff` can compare the old and the new
// manifests field by field. An "effect" is one such field: its object, its path and its value.

import { printRef, refOf } from '@kubewire/kube-model'
import type { Input } from '../../input/input.ts'
import { podIndex } from '../../input/pod-index.ts'
import { policyRulesOf } from '../../policy/network-policy.ts'
import { networkPolicies } from '../../policy/policy-index.ts'
import { effectPerField, type ObservedEffect } from '../report/effect.ts'
import { withSortedKeys } from '../report/flatten-value.ts'

/**
 * Returns effects for the Pod selector and the rules of each NetworkPolicy. The selector is one JSON string, so it is
 * compared as a whole.
 */
export function policyEffects({ objects }: Input): readonly ObservedEffect[] {
  return networkPolicies(objects).flatMap((policy) => {
    // `policyRulesOf` returns `undefined` for a direction that the policy does not restrict, and that direction is
    // omitted.
    const rules = (['ingress', 'egress'] as const).map((direction) => [
      direction,
      policyRulesOf(policy, direction) && withSortedKeys(policy.spec?.[direction] ?? []),
    ])
    return effectPerField(printRef(refOf(policy)), {
      podSelector: JSON.stringify(withSortedKeys(policy.spec?.podSelector ?? {})),
      ...Object.fromEntries(rules),
    })
  })
}

/**
 * Returns effects for `dnsConfig` and `hostAliases` of each workload that also exists in `other`, the other side of the
 * diff. An added or removed workload is skipped, because it has no settings to compare with.
 */
export function podDnsSettingEffects({ objects }: Input, other: Input): readonly ObservedEffect[] {
  const workloadsInOther = new Set(podIndex(other.objects).all.map(({ ref }) => printRef(ref)))
  const workloads = podIndex(objects).all
  return workloads
    .filter(({ ref }) => workloadsInOther.has(printRef(ref)))
    .flatMap(({ ref, spec }) =>
      Object.entries(spec)
        .filter(([key]) => key === 'dnsConfig' || key === 'hostAliases')
        .flatMap(([key, value]) => effectPerField(printRef(ref), { [key]: value })),
    )
}
