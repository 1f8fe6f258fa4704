// The policies that other implementations of Gateway API attach to routes and Gateways. None is evaluated.

import { type KubeObject, type ObjectRef, withDefaultNamespace } from '@kubewire/kube-model'
import type { GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { isReadKind } from './api-versions.ts'
import { writtenRoute } from './gateway-input.ts'
import type { Input } from './input.ts'
import { oncePer } from './knows.ts'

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

const restrictsAccess = /auth|jwt|oidc|oauth|rbac|apikey|security|\biap\b|waf/i

const policiesIn = oncePer((objects: readonly KubeObject[]) =>
  objects.filter((object) => !isReadKind(object) && targetsOf(object).length > 0).map(withDefaultNamespace),
)

/** A route or Gateway as it is written. One that the input lacks has only its name. */
export function writtenTarget(snapshot: GatewaySnapshot, ref: ObjectRef): KubeObject {
  const written = ref.kind === 'Gateway' ? snapshot.gateways?.get(ref.name, ref.namespace) : writtenRoute(snapshot, ref)
  return { metadata: ref, ...written, kind: ref.kind }
}

/** @param section - the name of a listener or rule; default: any */
export function attachedPolicies({ objects, snapshot }: Input, ref: ObjectRef, section?: string): readonly Policy[] {
  const isInSection = ({ sectionName = section }: Target): boolean => section === undefined || sectionName === section
  return policiesIn(objects).filter((policy) =>
    targetsOf(policy).some((target) => isInSection(target) && selects(target, policy, writtenTarget(snapshot, ref))),
  )
}

/** Its references and selectors. */
export function targetsOf({ spec }: Policy): readonly Target[] {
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

/** By name or by labels. A selector's `matchExpressions` are taken to match. */
export function selects(target: Target, policy: Policy, { kind, metadata }: KubeObject): boolean {
  const isNamed =
    target.name !== undefined
      ? target.name === metadata?.name
      : Object.entries(target.matchLabels ?? {}).every(([label, value]) => metadata?.labels?.[label] === value)
  return (
    isNamed &&
    target.kind === kind &&
    (target.namespace ?? policy.metadata?.namespace ?? 'default') === metadata?.namespace
  )
}
