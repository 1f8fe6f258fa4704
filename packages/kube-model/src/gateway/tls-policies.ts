// Resolves BackendTLSPolicies: their status conditions, and the TLS settings for each Service port that they target.
// A `Fault` is the reason and message of a failed status condition.

import type { BackendTlsPolicy, GatewayReference } from '../objects/gateway.ts'
import { keyOf, type ObjectRef, printRef, refOf } from '../objects/meta.ts'
import { buildCondition, type Fault, ignoredTlsOptionsConditions, isFault } from './conditions.ts'
import {
  type GatewayResolverContext,
  isCoreKind,
  missingObjectError,
  noValidCaError,
  referencedObjectRef,
  resolveCaBundles,
} from './references.ts'
import type { BackendTls, Resolved, ResolvedPolicy } from './resolution.ts'
import { wellFormed } from './schema.ts'

/** A BackendTLSPolicy with its conditions and target Services. */
export interface TlsPolicyWithTargets extends Resolved<BackendTlsPolicy> {
  /** The `namespace/name` of each target Service. */
  readonly targetServiceKeys: readonly string[]
}

/** The resolved BackendTLSPolicies. */
export interface BackendTlsPolicyIndex {
  readonly resolvedPolicies: readonly TlsPolicyWithTargets[]
  /**
   * Maps each target to the TLS settings or the error of its oldest policy. The key is `namespace/service/portName`, or
   * `namespace/service/` for a policy on the whole Service.
   */
  readonly tlsByTarget: ReadonlyMap<string, BackendTls | Fault>
}

/**
 * Resolves all BackendTLSPolicies that match their CRD's schema. If a policy's `spec.validation` is unusable, its
 * targets get an error, so that HTTP and gRPC requests to them fail instead of being sent in plain text.
 */
export function resolveTlsPolicies(context: GatewayResolverContext): BackendTlsPolicyIndex {
  const tlsByTarget = new Map<string, BackendTls | Fault>()
  // `wellFormed` returns the objects that match their CRD's schema, oldest first.
  const resolvedPolicies = wellFormed('BackendTLSPolicy', context.snapshot.backendTlsPolicies).map(
    (object): TlsPolicyWithTargets => {
      const ref = refOf(object, 'BackendTLSPolicy')
      const { targetRefs = [], validation } = object.spec ?? {}
      const targets = targetRefs.filter((target) => isCoreKind(target, 'Service'))
      const { tlsOrError, acceptedError, caError } = resolveValidation(context, ref, validation)
      const keys = targets.map(({ name, sectionName = '' }) => `${ref.namespace}/${name}/${sectionName}`)
      // A target that is already in the map belongs to an older policy.
      const freeKeys = keys.filter((key) => !tlsByTarget.has(key))
      for (const key of freeKeys) tlsByTarget.set(key, tlsOrError)
      let conflict: Fault | undefined
      if (freeKeys.length < keys.length)
        conflict = { reason: 'Conflicted', message: 'an older BackendTLSPolicy has the same target' }
      return {
        ref,
        object,
        targetServiceKeys: targets.map(({ name }) => `${ref.namespace}/${name}`),
        conditions: [
          buildCondition(
            'Accepted',
            conflict ?? acceptedError ?? targets.map((target) => checkTarget(context, ref, target)).find(isFault),
          ),
          buildCondition('ResolvedRefs', caError),
          // TLS options are not supported. If the policy sets any, an extra condition says that they are ignored.
          ...ignoredTlsOptionsConditions('spec.options', object.spec?.options),
        ],
      }
    },
  )
  return { resolvedPolicies, tlsByTarget }
}

/** The outcome of a policy's `spec.validation`. */
interface ResolvedValidation {
  /** The TLS settings for the target Services or, if either error below is set, the error for routes that use them. */
  readonly tlsOrError: BackendTls | Fault
  /** The error for the policy's `Accepted` condition. */
  readonly acceptedError: Fault | undefined
  /** The first CA reference that does not resolve, for the policy's `ResolvedRefs` condition. */
  readonly caError: Fault | undefined
}

function resolveValidation(
  context: GatewayResolverContext,
  policy: ObjectRef,
  validation: NonNullable<BackendTlsPolicy['spec']>['validation'] | undefined,
): ResolvedValidation {
  const caRefs = validation?.caCertificateRefs ?? []
  // `InvalidKind` is the reason to report for a reference to anything but a ConfigMap or Secret.
  const { caBundles, fault: caError } = resolveCaBundles(context, policy, caRefs, 'InvalidKind')
  const hasCa = caBundles.length > 0 || validation?.wellKnownCACertificates === 'System'
  let acceptedError: Fault | undefined
  if (validation?.subjectAltNames?.length)
    acceptedError = { reason: 'Invalid', message: 'subjectAltNames is not supported' }
  else if (!hasCa) acceptedError = noValidCaError(caError)
  const cause = acceptedError ?? caError
  const tlsOrError =
    cause === undefined
      ? { hostname: validation?.hostname ?? '', caBundles }
      : { ...cause, reason: 'UnsupportedProtocol', message: `${printRef(policy)} is invalid: ${cause.message}` }
  return { tlsOrError, acceptedError, caError }
}

/** Returns an error if the Service or port that a policy targets does not exist. */
function checkTarget(
  { snapshot }: GatewayResolverContext,
  policy: ObjectRef,
  target: GatewayReference,
): Fault | undefined {
  const service = snapshot.services.get(target.name, policy.namespace)
  if (service === undefined) return missingObjectError('TargetNotFound', referencedObjectRef(policy, target, 'Service'))
  if (target.sectionName === undefined || service.spec?.ports?.some(({ name }) => name === target.sectionName))
    return undefined
  return { reason: 'TargetNotFound', message: `Service ${keyOf(service)} has no port named ${target.sectionName}` }
}

/**
 * Returns each BackendTLSPolicy with its ancestors: the Gateways that have a route to one of its target Services, in
 * the order of `gateways`. `gatewaysOf` returns those Gateways for one Service, given as `namespace/name`.
 */
export function policiesWithAncestors(
  { resolvedPolicies }: BackendTlsPolicyIndex,
  gateways: readonly ObjectRef[],
  gatewaysOf: (service: string) => readonly ObjectRef[],
): readonly ResolvedPolicy[] {
  return resolvedPolicies.map(({ targetServiceKeys, ...policy }) => {
    const ancestorKeys = new Set(targetServiceKeys.flatMap((service) => gatewaysOf(service).map(printRef)))
    return { ...policy, ancestors: gateways.filter((ref) => ancestorKeys.has(printRef(ref))) }
  })
}
