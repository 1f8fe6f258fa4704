// Lint rule `policy-selects-nothing`: reports a Pod selector of a NetworkPolicy that matches no Pod. The policy then
// protects nothing, or the peer allows nothing. Peers with a `namespaceSelector` are not checked.

import { type LabelSelector, printRef, printSelector, selectorOf } from '@kubewire/kube-model'
import { findMisspeltLabel, podIndex } from '../../input/pod-index.ts'
import { policyRulesOf } from '../../policy/network-policy.ts'
import { networkPolicies } from '../../policy/policy-index.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'

export const policySelectsNothing: LintRule = {
  id: 'policy-selects-nothing',
  severity: 'warning',
  summary: 'a pod selector of a NetworkPolicy matches no Pod',
  docs:
    'A policy whose `podSelector` matches nothing has no effect, and a peer that matches nothing admits nothing. A peer ' +
    "without a `namespaceSelector` matches only Pods in the policy's own namespace.",
  example: `apiVersion: v1
kind: Pod
metadata: {name: tea, namespace: shop, labels: {app: tea}}
spec: {containers: [{name: tea, image: tea, ports: [{containerPort: 8080}]}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: tea, namespace: shop}
spec: {podSelector: {matchLabels: {app: tee}}}
`,
  check: (_, objects = []) => {
    const pods = podIndex(objects)
    return networkPolicies(objects).flatMap((policy) => {
      const { namespace = 'default' } = policy.metadata ?? {}
      const check = (path: string, selector: LabelSelector | undefined): readonly LintFinding[] => {
        // An empty selector means every Pod, and is not reported. Neither is an invalid one.
        const requirements = selectorOf(selector ?? {}) ?? []
        if (selector === undefined || requirements.length === 0 || pods.select(namespace, selector).length > 0)
          return []
        const message = `${printSelector(requirements)} matches no Pod in namespace ${namespace}`
        const nearMatch = pods
          .select(namespace, {})
          .map((pod) => ({ pod, label: findMisspeltLabel(selector.matchLabels ?? {}, pod.labels) }))
          .find(({ label }) => label !== undefined)
        // Without a likely typo, the Pods may be defined elsewhere. Unless the input is known to be the whole cluster,
        // the finding is then only a note, with the last argument as its text.
        return nearMatch === undefined
          ? [finding(policy, path, message, `${message} of the files; they must be defined elsewhere`)]
          : [finding(policy, path, `${message}; ${printRef(nearMatch.pod.ref)} has ${nearMatch.label}`)]
      }
      const peers = (['ingress', 'egress'] as const)
        .flatMap((direction) => policyRulesOf(policy, direction) ?? [])
        .flatMap(({ path, peersField, peers }) =>
          peers.flatMap(({ podSelector, namespaceSelector }, index) =>
            namespaceSelector === undefined ? check(`${path}.${peersField}[${index}].podSelector`, podSelector) : [],
          ),
        )
      return [...check('spec.podSelector', policy.spec?.podSelector), ...peers]
    })
  },
}
