// Resolves a route's backendRefs to Service ports, and the BackendTLSPolicies that apply to them. Part of the Gateway
// API resolver (resolve.ts). Errors are returned as a `Fault`, which is the reason and message of a status condition.

import type { BackendTlsPolicy, GatewayReference } from '../objects/gateway.ts'
import { keyOf, type ObjectRef, printRef, refOf } from '../objects/meta.ts'
import type { Service, ServicePort } from '../objects/service.ts'
import { buildCondition, type Fault, ignoredTlsOptionsConditions, isFault } from './conditions.ts'
import {
  checkReferenceGrant,
  type GatewayResolverContext,
  isCoreKind,
  missingObjectError,
  noValidCaError,
  referencedObjectRef,
  resolveCaBundles,
} from './references.ts'
import type { BackendTls, Resolved, ServiceBackend } from './resolution.ts'
import { isStreamRouteKind } from './route-kinds.ts'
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
  // `InvalidKind` is the reason to report for a reference to anything but a ConfigMap.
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

const unverifiedTls: BackendTls = { hostname: '', caBundles: [], isUnverified: true }

/**
 * Resolves a backendRef to a Service port and its TLS settings.
 *
 * @param skipsVerification - true if a route filter asks for TLS without verifying the backend's certificate. It is
 * ignored if a BackendTLSPolicy applies.
 */
export function resolveBackend(
  context: GatewayResolverContext,
  { tlsByTarget }: BackendTlsPolicyIndex,
  route: ObjectRef,
  reference: GatewayReference,
  skipsVerification = false,
): ServiceBackend | Fault {
  const serviceRef = referencedObjectRef(route, reference, 'Service')
  if (!isCoreKind(reference, 'Service'))
    return { reason: 'InvalidKind', message: `${printRef(serviceRef)} is not a core Service` }
  const grantError = checkReferenceGrant(context, route, serviceRef)
  if (grantError !== undefined) return grantError
  const service = context.snapshot.services.get(serviceRef.name, serviceRef.namespace)
  if (service === undefined) return missingObjectError('BackendNotFound', serviceRef)

  if (reference.port === undefined)
    return { reason: 'BackendNotFound', message: `the reference to ${printRef(serviceRef)} needs a port` }
  const transport = route.kind === 'UDPRoute' ? 'UDP' : 'TCP'
  const port = findPort(service, reference.port, transport)
  if (port === undefined)
    return { reason: 'BackendNotFound', message: `${printRef(serviceRef)} has no ${transport} port ${reference.port}` }
  // A policy for this port takes precedence over one for the whole Service.
  const tls =
    tlsByTarget.get(`${keyOf(service)}/${port.name ?? ''}`) ??
    tlsByTarget.get(`${keyOf(service)}/`) ??
    (skipsVerification ? unverifiedTls : undefined)
  // A TCPRoute would forward the client's bytes unencrypted, although TLS is required.
  if (tls !== undefined && route.kind === 'TCPRoute')
    return {
      reason: 'UnsupportedProtocol',
      message: `a TCPRoute cannot apply the BackendTLSPolicy of ${printRef(serviceRef)}`,
    }
  // Routes that forward raw connections (TCP, UDP and TLS) do not originate TLS to the backend.
  if (isStreamRouteKind(route.kind)) return { service, port, tls: undefined, isHttp2: false }
  if (isFault(tls)) return tls
  const appProtocol = port.appProtocol?.toLowerCase() ?? ''
  if (tls === undefined && ['https', 'kubernetes.io/wss'].includes(appProtocol))
    return {
      reason: 'UnsupportedProtocol',
      message: `appProtocol ${appProtocol} of ${printRef(serviceRef)} needs a BackendTLSPolicy`,
    }
  return {
    service,
    port,
    tls,
    isHttp2: route.kind === 'GRPCRoute' || ['kubernetes.io/h2c', 'grpc'].includes(appProtocol),
  }
}

function findPort({ spec }: Service, number: number, transport: 'TCP' | 'UDP'): ServicePort | undefined {
  const declared = spec?.ports?.find(({ port, protocol }) => port === number && (protocol ?? 'TCP') === transport)
  if (declared !== undefined) return declared
  // An ExternalName Service need not declare its ports.
  return spec?.type === 'ExternalName' ? { port: number } : undefined
}
