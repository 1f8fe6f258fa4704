// Lint rule `route-policy-ignored`: reports another Gateway API implementation's access policy on a route or Gateway
// that ingress-ts, Kubewire's ingress and Gateway controller, serves. ingress-ts does not enforce the policy.

import { printRef } from '@kubewire/kube-model'
import { isAccessPolicy, policyTargetsOf, targetSelectsObject } from '../../input/attached-policies.ts'
import { exampleRoute } from '../gateway-findings.ts'
import { finding, type LintRule } from '../lint-rule.ts'
import { nginxModelOf } from '../translation-of.ts'

export const routePolicyIgnored: LintRule = {
  id: 'route-policy-ignored',
  severity: 'warning',
  summary:
    "another implementation's authentication policy targets a route or Gateway that ingress-ts serves without it",
  docs: "The only policy kind that ingress-ts reads is BackendTLSPolicy. Move the policy to an `ExternalAuth` or `ExtensionRef` filter, or to the Gateway's `parametersRef`, before you change the Gateway's class.",
  example: `${exampleRoute()}---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata: {name: staff, namespace: shop}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: front}]
  basicAuth: {users: {name: staff}}
`,
  check: (snapshot, objects = []) => {
    const policies = objects.filter(isAccessPolicy)
    if (policies.length === 0) return []
    // Take the Gateways and routes as ingress-ts resolves them. A route that is left without rules serves nothing.
    const { gateways = [], routes = [] } = nginxModelOf(snapshot).gateway?.resolution ?? {}
    const served = [
      ...gateways,
      ...gateways.flatMap((one) => one.listenerSets),
      ...routes.filter(({ rules }) => rules.length > 0),
    ]
    return policies.flatMap((policy) =>
      served
        .filter(({ ref, object }) =>
          policyTargetsOf(policy).some((target) => targetSelectsObject(target, policy, { ...object, kind: ref.kind })),
        )
        .map(({ ref, object }) =>
          finding(
            object,
            'spec',
            `${policy.kind} ${policy.metadata?.name} is not applied, so ${printRef(ref)} is served without its protection`,
          ),
        ),
    )
  },
}
