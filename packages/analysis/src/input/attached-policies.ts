// Finds the vendor policies that other Gateway API implementations attach to routes and Gateways. `explain`, `diff` and
// `lint` report that they exist, but do not evaluate them.

import { type KubeObject, type ObjectRef, withDefaultNamespace } from '@kubewire/kube-model'
import type { GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { isAnalysedKind } from './api-versions.ts'
import { routeManifest } from './gateway-input.ts'
import type { Input } from './input.ts'

interface VendorPolicy extends KubeObject {
  readonly spec?: { readonly [field: string]: unknown }
}

interface VendorPolicyTarget {
  readonly kind?: string
  readonly name?: string
  readonly namespace?: string
  readonly sectionName?: string
  readonly matchLabels?: { readonly [label: string]: string }
}

const accessKeywordPattern = /auth|jwt|oidc|oauth|rbac|apikey|security|\biap\b|waf/i

/**
 * Returns the vendor policies among the objects: those that have a target and are not of a kind that Kubewire analyses
 * itself. The result is cached for each list of objects.
 */
const vendorPoliciesIn = memoizeByIdentity((objects: readonly KubeObject[]) =>
  objects.filter((object) => !isAnalysedKind(object) && policyTargetsOf(object).length > 0).map(withDefaultNamespace),
)

/** Returns the manifest of a route or Gateway, or a stub with its kind, namespace and name if the input lacks it. */
export function routeOrGatewayManifest(snapshot: GatewaySnapshot, ref: ObjectRef): KubeObject {
  const manifest =
    ref.kind === 'Gateway' ? snapshot.gateways?.get(ref.name, ref.namespace) : routeManifest(snapshot, ref)
  return { metadata: ref, ...manifest, kind: ref.kind }
}

/**
 * Returns the vendor policies that target a route or Gateway.
 *
 * @param section - the name of a listener or rule. By default, policies for any section are returned.
 */
export function attachedPolicies(
  { objects, snapshot }: Input,
  ref: ObjectRef,
  section?: string,
): readonly VendorPolicy[] {
  // A target without `sectionName` applies to every section.
  const isInSection = ({ sectionName = section }: VendorPolicyTarget): boolean =>
    section === undefined || sectionName === section
  return vendorPoliciesIn(objects).filter((policy) =>
    policyTargetsOf(policy).some(
      (target) => isInSection(target) && targetSelectsObject(target, policy, routeOrGatewayManifest(snapshot, ref)),
    ),
  )
}

/** Returns the entries of a policy's `targetRef`, `targetRefs` and `targetSelectors`. */
export function policyTargetsOf({ spec }: VendorPolicy): readonly VendorPolicyTarget[] {
  return [spec?.['targetRef'], spec?.['targetRefs'], spec?.['targetSelectors']]
    .flat()
    .filter((one): one is VendorPolicyTarget => typeof one === 'object' && one !== null)
}

/**
 * Reports whether a vendor policy appears to restrict access. Implementations name their kinds and fields differently,
 * so this looks for keywords in them.
 */
export function isAccessPolicy(object: VendorPolicy): boolean {
  if (isAnalysedKind(object) || policyTargetsOf(object).length === 0) return false
  const fields = JSON.stringify(object.spec).match(/"[^"]+":/g) ?? []
  // A security policy that only configures CORS does not restrict access.
  const isOnlyCors = Object.keys(object.spec ?? {}).every((field) => /^(?:target|cors$)/.test(field))
  return !isOnlyCors && [object.kind ?? '', ...fields].some((identifier) => accessKeywordPattern.test(identifier))
}

/**
 * Reports whether a policy's target selects an object, by name or by labels. `matchExpressions` are assumed to match.
 */
export function targetSelectsObject(
  target: VendorPolicyTarget,
  policy: VendorPolicy,
  { kind, metadata }: KubeObject,
): boolean {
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
