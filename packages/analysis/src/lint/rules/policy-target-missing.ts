// Lint rule `policy-target-missing`: reports an access policy, such as Envoy Gateway's SecurityPolicy, whose target
// route or Gateway is not among the linted objects.

import { printRef } from '@kubewire/kube-model'
import { isAccessPolicy, policyTargetsOf } from '../../input/attached-policies.ts'
import { printObjectRef } from '../../input/environments.ts'
import { finding, type LintRule } from '../lint-rule.ts'

export const policyTargetMissing: LintRule = {
  id: 'policy-target-missing',
  severity: 'note',
  summary: 'an authentication policy names a route or Gateway that is not in the input',
  docs: 'If the target was renamed, it is now served without the policy.',
  example: `apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata: {name: staff}
spec: {targetRefs: [{kind: HTTPRoute, name: front}], basicAuth: {users: {name: staff}}}
`,
  check: (_snapshot, objects = []) => {
    // `objects` includes custom resources such as these policies. Names and targets are `Kind namespace/name`.
    const names = new Set(objects.map(printObjectRef))
    return objects.filter(isAccessPolicy).flatMap((policy) =>
      policyTargetsOf(policy)
        .flatMap(({ kind = '', name, namespace = policy.metadata?.namespace ?? 'default' }) =>
          name && /Route$|^Gateway$/.test(kind) ? printRef({ kind, namespace, name }) : [],
        )
        .filter((target) => !names.has(target))
        .map((target) => finding(policy, 'spec', `its target ${target} is not in the input`)),
    )
  },
}
