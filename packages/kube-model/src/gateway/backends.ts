// Resolves a route's backendRef to a Service port, with the TLS settings of the BackendTLSPolicy that applies to it.
// A `Fault` is the reason and message of a failed status condition.

import type { GatewayReference } from '../objects/gateway.ts'
import { keyOf, type ObjectRef, printRef } from '../objects/meta.ts'
import type { Service, ServicePort } from '../objects/service.ts'
import { type Fault, isFault } from './conditions.ts'
import {
  checkReferenceGrant,
  type GatewayResolverContext,
  isCoreKind,
  missingObjectError,
  referencedObjectRef,
} from './references.ts'
import type { BackendTls, ServiceBackend } from './resolution.ts'
import { isStreamRouteKind } from './route-kinds.ts'
import type { BackendTlsPolicyIndex } from './tls-policies.ts'

const unverifiedTls: BackendTls = { hostname: '', caBundles: [], isUnverified: true }

interface BackendUse {
  /** Whether a route filter asks for TLS without verifying the backend's certificate. A BackendTLSPolicy overrides it. */
  readonly skipsVerification: boolean
  /** Whether the route is attached to a TLS listener in the mode `Terminate`. */
  readonly isDecrypted: boolean
}

/** Resolves a backendRef to a Service port and its TLS settings. */
export function resolveBackend(
  context: GatewayResolverContext,
  { tlsByTarget }: BackendTlsPolicyIndex,
  route: ObjectRef,
  reference: GatewayReference,
  { skipsVerification, isDecrypted }: BackendUse,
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
  // Routes that forward the client's bytes as they are do not originate TLS to the backend.
  if (isStreamRouteKind(route.kind) && !isDecrypted) return { service, port, tls: undefined, isHttp2: false }
  if (isFault(tls)) return tls
  if (isDecrypted) return { service, port, tls, isHttp2: false }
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
