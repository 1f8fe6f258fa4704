// Finds the vendor policies that other Gateway API implementations attach to routes and Gateways. `explain`, `diff` and
// `lint` report that they exist, but do not evaluate them.

import { type KubeObject, type ObjectRef, withDefaultNamespace } from '@kubewire/kube-model'
import type { GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { isReadKind } from './api-versions.ts'
import { oncePer } from './completeness.ts'
import { writtenRoute } from './gateway-input.ts'
import type { Input } from './input.ts'

interface Policy extends KubeObject {
  readonly spec?: { readonly [field: string]: unknown }
}

interface Target {
  readonly kind?: string
  readonly name?: string
  readonly namespace?: string
  readonly sectionName?: string
  readonly matchLabels?: { readonly [label: string]: string }
}

const accessKeywordPattern = /auth|jwt|oidc|oauth|rbac|apikey|security|\biap\b|waf/i

/**
 * Returns the vendor policies among the objects: those that have a target and are not of a kind that Kubewire analyses
 * itself (`isReadKind`). The result is cached for each list of objects.
 */
const policiesIn = oncePer((objects: readonly KubeObject[]) =>
  objects.filter((object) => !isReadKind(object) && targetsOf(object).length > 0).map(withDefaultNamespace),
)

/** Returns the manifest of a route or Gateway, or a stub with its kind, namespace and name if the input lacks it. */
export function targetManifest(snapshot: GatewaySnapshot, ref: ObjectRef): KubeObject {
  const manifest =
    ref.kind === 'Gateway' ? snapshot.gateways?.get(ref.name, ref.namespace) : writtenRoute(snapshot, ref)
  return { metadata: ref, ...manifest, kind: ref.kind }
}

/**
 * Returns the vendor policies that target a route or Gateway.
 *
 * @param section - the name of a listener or rule. By default, policies for any section are returned.
 */
export function attachedPolicies({ objects, snapshot }: Input, ref: ObjectRef, section?: string): readonly Policy[] {
  // A target without `sectionName` applies to every section.
  const isInSection = ({ sectionName = section }: Target): boolean => section === undefined || sectionName === section
  return policiesIn(objects).filter((policy) =>
    targetsOf(policy).some((target) => isInSection(target) && selects(target, policy, targetManifest(snapshot, ref))),
  )
}

/** Returns the entries of a policy's `targetRef`, `targetRefs` and `targetSelectors`. */
export function targetsOf({ spec }: Policy): readonly Target[] {
  return [spec?.['targetRef'], spec?.['targetRefs'], spec?.['targetSelectors']]
    .flat()
    .filter((one): one is Target => typeof one === 'object' && one !== null)
}

/**
 * Reports whether a vendor policy appears to restrict access. Implementations name their kinds and fields differently,
 * so this looks for keywords in them.
 */
export function isAccessPolicy(object: Policy): boolean {
  if (isReadKind(object) || targetsOf(object).length === 0) return false
  const fields = JSON.stringify(object.spec).match(/"[^"]+":/g) ?? []
  // A security policy that only configures CORS does not restrict access.
  const isOnlyCors = Object.keys(object.spec ?? {}).every((field) => /^(?:target|cors$)/.test(field))
  return !isOnlyCors && [object.kind ?? '', ...fields].some((identifier) => accessKeywordPattern.test(identifier))
}

/**
 * Reports whether a policy's target selects an object, by name or by labels. `matchExpressions` are assumed to match.
 */
export function selects(target: Target, policy: Policy, { kind, metadata }: KubeObject): boolean {
  const matchesNameOrLabels =
    target.name !== undefined
      ? target.name === metadata?.name
      : Object.entries(target.matchLabels ?? {}).every(([label, value]) => metadata?.labels?.[label] === value)
  return (
    matchesNameOrLabels &&
    target.kind === kind &&
    (target.namespace ?? policy.metadata?.namespace ?? 'default') === metadata?.namespace
  )
}
