// References between objects: ReferenceGrants, allowed namespaces, certificates and CA bundles.

import { matchesSelector, selectorOf } from '../labels.ts'
import type { ConfigMap } from '../objects/config-map.ts'
import { type AllowedNamespaces, type GatewayReference, gatewayGroup, type ReferenceGrant } from '../objects/gateway.ts'
import { type ObjectRef, printRef, refOf } from '../objects/meta.ts'
import type { Secret } from '../objects/secret.ts'
import type { GatewaySnapshot } from '../snapshot.ts'
import { type Fault, isFault } from './conditions.ts'
import type { ResolveOptions } from './resolution.ts'

/** A listener that conflicts with a route of an older Gateway. */
export interface TakenListener {
  readonly id: string
  readonly message: string
}

/** What references are resolved against. */
export interface Scope {
  /** Why a listener would take hosts from an older Gateway, by `listenerId`. */
  readonly taken: (id: string) => readonly TakenListener[]
  readonly snapshot: GatewaySnapshot
  readonly options: ResolveOptions
  /** By namespace. */
  readonly grants: ReadonlyMap<string | undefined, readonly ReferenceGrant[]>
}

/** The object that a reference of `from` names. */
export function referent(from: ObjectRef, reference: GatewayReference, defaultKind: string): ObjectRef {
  return {
    kind: reference.kind ?? defaultKind,
    namespace: reference.namespace ?? from.namespace ?? '',
    name: reference.name,
  }
}

/** Whether a reference names this kind of the core group, or leaves the kind to its default. */
export function isCoreKind(reference: GatewayReference, kind: string): boolean {
  return !reference.group && (reference.kind ?? kind) === kind
}

/** Why `from` may not refer to a core object. Check this first: status must not reveal what another namespace has. */
export function grantFault({ grants }: Scope, from: ObjectRef, to: ObjectRef): Fault | undefined {
  const permits = ({ spec }: ReferenceGrant): boolean | undefined =>
    spec?.from.some(
      ({ group, kind, namespace }) => group === gatewayGroup && kind === from.kind && namespace === from.namespace,
    ) && spec.to.some(({ group, kind, name = to.name }) => group === '' && kind === to.kind && name === to.name)
  if (from.namespace === to.namespace || grants.get(to.namespace)?.some(permits)) return undefined
  return {
    reason: 'RefNotPermitted',
    message: `no ReferenceGrant in namespace ${to.namespace} lets ${printRef(from)} refer to ${printRef(to)}`,
    ungranted: to,
  }
}

/** Whether objects of a namespace may attach to `owner`. */
export function allowsNamespace(
  { snapshot }: Scope,
  { from, selector }: AllowedNamespaces,
  owner: ObjectRef,
  namespace = '',
): boolean {
  if (from !== 'Selector') return from === 'All' || (from === 'Same' && owner.namespace === namespace)
  const requirements = selector && selectorOf(selector)
  const found = snapshot.namespaces.get(namespace)
  // The API server adds this label, so manifests do not have it.
  const labels = { ...found?.metadata?.labels, 'kubernetes.io/metadata.name': namespace }
  return requirements !== undefined && found !== undefined && matchesSelector(requirements, labels)
}

/** The fault of a reference to an object that does not exist. */
export function missing(reason: string, object: ObjectRef): Fault {
  return { reason, message: `${printRef(object)} does not exist`, isMissing: true }
}

/** The TLS Secret that a reference names. */
export function resolveCertificate(
  scope: Scope,
  from: ObjectRef,
  reference: GatewayReference,
  reason: string,
): Secret | Fault {
  const to = referent(from, reference, 'Secret')
  if (!isCoreKind(reference, 'Secret')) return { reason, message: `${printRef(to)} is not a core Secret` }
  const denied = grantFault(scope, from, to)
  if (denied !== undefined) return denied
  const secret = scope.snapshot.secrets.get(to.name, to.namespace)
  if (secret === undefined) return missing(reason, to)
  const why = scope.options.checkCertificate?.(secret)
  return why === undefined ? secret : { reason, message: `${printRef(to)} cannot be used: ${why}` }
}

/** The fault of a Secret that is served in an earlier version. */
export function renewalFault({ options }: Scope, secret: Secret, reason: string): Fault | undefined {
  const why = options.checkRenewal?.(secret)
  if (why === undefined) return undefined
  const name = printRef(refOf(secret, 'Secret'))
  return { reason, message: `${name} cannot be used: ${why}; a replica that has its last good version serves that` }
}

/** The usable ones among some CA ConfigMaps, and the first fault. */
export function resolveCaBundles(
  scope: Scope,
  from: ObjectRef,
  references: readonly GatewayReference[],
  wrongKind: string,
): { readonly caBundles: readonly ConfigMap[]; readonly fault: Fault | undefined } {
  const reason = 'InvalidCACertificateRef'
  const results = references.map((reference): ConfigMap | Fault => {
    const to = referent(from, reference, 'ConfigMap')
    if (!isCoreKind(reference, 'ConfigMap'))
      return { reason: wrongKind, message: `${printRef(to)} is not a core ConfigMap` }
    const found =
      grantFault(scope, from, to) ?? scope.snapshot.configMaps.get(to.name, to.namespace) ?? missing(reason, to)
    if (isFault(found)) return found
    const why = found.data?.['ca.crt'] ? scope.options.checkCaBundle?.(found) : 'it has no ca.crt'
    return why === undefined ? found : { reason, message: `${printRef(to)} cannot be used: ${why}` }
  })
  return { caBundles: results.filter((one): one is ConfigMap => !isFault(one)), fault: results.find(isFault) }
}

/** The fault of a list of CA references of which none is usable. */
export function noValidCa(cause: Fault | undefined): Fault {
  return { message: 'no CA certificate is given', ...cause, reason: 'NoValidCACertificate' }
}

/** `Kind namespace/name` of the parent that a reference names; empty for a parent of another API group. */
export function parentKey(from: ObjectRef, reference: GatewayReference): string {
  return (reference.group ?? gatewayGroup) === gatewayGroup ? printRef(referent(from, reference, 'Gateway')) : ''
}
