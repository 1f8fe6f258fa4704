// An access policy of another Gateway API implementation, on something that ingress-ts serves.

import { type KubeObject, printRef } from '@kubewire/kube-model'
import { isReadKind } from '../../input/api-versions.ts'
import { exampleRoute } from '../gateway-findings.ts'
import { finding, type LintRule } from '../lint-rule.ts'
import { translationOf } from '../translation-of.ts'

interface Policy extends KubeObject {
  readonly spec?: { readonly [field: string]: unknown }
}

interface Target {
  readonly kind?: string
  readonly name?: string
  readonly namespace?: string
  readonly matchLabels?: { readonly [label: string]: string }
}

const restrictsAccess = /auth|jwt|oidc|oauth|rbac|apikey|security|\biap\b|waf/i

/** The rule. */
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
    const { gateways = [], routes = [] } =
      (policies.length > 0 && translationOf(snapshot).value.gateway?.resolution) || {}
    const served = [
      ...gateways,
      ...gateways.flatMap((one) => one.listenerSets),
      ...routes.filter(({ rules }) => rules.length > 0),
    ]
    return policies.flatMap((policy) =>
      served
        .filter(({ ref, object }) =>
          targetsOf(policy).some((target) => selects(target, policy, { ...object, kind: ref.kind })),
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

function targetsOf({ spec }: Policy): readonly Target[] {
  return [spec?.['targetRef'], spec?.['targetRefs'], spec?.['targetSelectors']]
    .flat()
    .filter((one): one is Target => typeof one === 'object' && one !== null)
}

/** Implementations name their kinds and fields differently, so this goes by the words in them. */
export function isAccessPolicy(object: Policy): boolean {
  if (isReadKind(object) || targetsOf(object).length === 0) return false
  const fields = JSON.stringify(object.spec).match(/"[^"]+":/g) ?? []
  const isOnlyCors = Object.keys(object.spec ?? {}).every((field) => /^(?:target|cors$)/.test(field))
  return !isOnlyCors && [object.kind ?? '', ...fields].some((word) => restrictsAccess.test(word))
}

function selects(target: Target, policy: Policy, { kind, metadata }: KubeObject): boolean {
  const isNamed =
    target.matchLabels === undefined
      ? target.name === metadata?.name
      : Object.entries(target.matchLabels).every(([label, value]) => metadata?.labels?.[label] === value)
  return (
    isNamed &&
    target.kind === kind &&
    (target.namespace ?? policy.metadata?.namespace ?? 'default') === metadata?.namespace
  )
}
