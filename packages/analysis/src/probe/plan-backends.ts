// Finds the backends that `explain --probe` examines, and the request that each should receive. Called from
// plan-probe.ts with the steps of the path that `explain` predicts offline. A step has its kind in `stepName`, and its
// arguments in `stepInput`. These kinds matter here:
// - `address`: the client `from` connects to an IP address.
// - `service`: the connection passes a Service. Its input is a `ServiceCall`.
// - `route`: the `controller` Pod of an Ingress class or Gateway (`entryPoint`) routes the request.
// - `policy`: NetworkPolicy is checked for a Pod-to-Pod connection (`flow`).

import { type Ip, joinHostPort, type ObjectRef, refOf } from '@kubewire/kube-model'
import type { ExplainContext } from '../engine/explain-context.ts'
import type { PendingStep, ResponseLimits, ServiceCall, StepInputs } from '../engine/plan.ts'
import { findServiceEndpoints, knownOrInferredSlices } from '../engine/service/service-endpoints.ts'
import { planBeyondEndpoint } from '../engine/web/controller-service.ts'
import type { KnownPod } from '../input/known-pods.ts'
import type { FlowEnd } from '../policy/network-policy.ts'
import type { ProbeCheck } from './commands.ts'
import { isLoopback } from './parse-sockets.ts'
import { findFailingReadinessProbe, type ReadinessProbe } from './readiness.ts'

/** An endpoint to probe, with the request that it should receive. */
export interface ProbeBackend {
  readonly pod: KnownPod | undefined
  readonly ip: Ip
  readonly protocol: string
  readonly check: ProbeCheck
  readonly serviceCall: ServiceCall | undefined
  /**
   * True if the controller's handling of the request is not fully simulated, so that it may really send a different
   * path or protocol.
   */
  readonly isRequestGuessed: boolean
  /**
   * True if the request is not sent to this endpoint: the protocol is not TCP, the Pod is not ready, or the address is
   * the client's own loopback.
   */
  readonly skipsRequest: boolean
  /** The controller's limits on responses, if the controller is simulated. */
  readonly responseLimits?: ResponseLimits | undefined
  /** The failing readiness probe, if the Pod is not ready. */
  readonly failingReadinessProbe?: ReadinessProbe | undefined
}

/** A step of the predicted path, of any kind. */
export type AnyStep = { [Name in keyof StepInputs]: PendingStep<Name> }[keyof StepInputs]

/**
 * Returns the final backends of a path. Includes those that a NetworkPolicy is predicted to block, because the network
 * plugin may not enforce it.
 */
export function planBackends(
  context: ExplainContext,
  request: ProbeCheck,
  steps: readonly AnyStep[],
): readonly ProbeBackend[] {
  const backends = new Map<string, ProbeBackend>()
  // The controller that the path has passed so far, if any.
  let routeStep: StepInputs['route'] | undefined
  // Set while the path leads from a Pod to its own loopback address.
  let loopback: Ip | undefined
  for (const step of steps) {
    if (step.stepName === 'route') routeStep = step.stepInput
    if (step.stepName === 'address') loopback = ownLoopback(step.stepInput)
    // Backends are taken from the NetworkPolicy steps. A step that checks only egress leads to a DNS Pod or a
    // controller, not to a backend.
    if (step.stepName !== 'policy' || step.stepInput.directions.join() === 'egress') continue
    const { flow, call: serviceCall } = step.stepInput
    const { to, port, protocol } = flow
    const pod = realPod(to)
    const isPodOrEndpoint = pod !== undefined || serviceCall !== undefined
    if (to.ip === undefined || !isPodOrEndpoint) continue
    // Skip an endpoint that is not the final destination, such as an ingress controller.
    if (planBeyondEndpoint(context, pod, serviceCall?.endpointRole)) continue
    const key = joinHostPort(pod ? `${pod.namespace}/${pod.name}` : to.ip.text, port)
    if (backends.has(key)) continue
    const { check, isRequestGuessed, responseLimits } = predictBackendRequest(request, routeStep, serviceCall)
    backends.set(key, {
      pod,
      ip: loopback ?? to.ip,
      protocol,
      check: { ...check, address: to.ip.text, port },
      serviceCall,
      isRequestGuessed,
      skipsRequest: protocol !== 'TCP' || loopback !== undefined,
      responseLimits,
    })
  }
  // A path that ends at a Service without reaching an endpoint may have unready Pods to examine.
  const lastCall = steps.findLast((step) => step.stepName === 'service')?.stepInput
  return backends.size === 0 && lastCall ? planUnreadyBackend(context, request, lastCall) : [...backends.values()]
}

function ownLoopback({ from, ip }: StepInputs['address']): Ip | undefined {
  return isLoopback(ip) && from.kind === 'pod' ? ip : undefined
}

/**
 * Returns the object and field that determine a backend's port: the Service and its `targetPort`, or else the Pod
 * without a field.
 */
export function backendPortSource({ serviceCall, pod }: ProbeBackend): {
  readonly object: ObjectRef | undefined
  readonly field: string
} {
  const ports = serviceCall?.service.spec?.ports ?? []
  const index = ports.findIndex(
    ({ port, protocol }) => port === serviceCall?.port && (protocol ?? 'TCP') === serviceCall?.protocol,
  )
  if (serviceCall === undefined || index < 0) return { object: pod?.ref, field: '' }
  return { object: refOf(serviceCall.service, 'Service'), field: `spec.ports[${index}].targetPort` }
}

/** Returns the peer's Pod if it is a Pod object, in any phase, rather than one inferred from a workload. */
export function realPod(peer: FlowEnd): KnownPod | undefined {
  return peer.kind === 'pod' && peer.pod.ref.kind === 'Pod' ? peer.pod : undefined
}

/** Returns the client's request as a backend receives it, after the rewrites of the controller, if any. */
function predictBackendRequest(
  request: ProbeCheck,
  routeStep: StepInputs['route'] | undefined,
  call: ServiceCall | undefined,
): Pick<ProbeBackend, 'check' | 'isRequestGuessed' | 'responseLimits'> {
  if (routeStep === undefined) return { check: request, isRequestGuessed: false }
  const { entryPoint } = routeStep
  // The kind `requests` means that the controller routes HTTP requests, rather than forwarding whole connections.
  const terminatesHttp = entryPoint.trafficKind === 'requests'
  // A controller that terminates HTTP does not pass the client's TLS server name on.
  const serverNameOverride = terminatesHttp && { tlsServerName: undefined }
  if (request.kind === 'tcp') return { check: { ...request, ...serverNameOverride }, isRequestGuessed: false }
  // Simulate the routing again, to get the request that the controller sends to this Service.
  const routeResult = entryPoint.route(routeStep.controller, routeStep.request)
  const sent = call && routeResult?.backendRequestFor?.(call.service)
  // If it is not known what the controller sends, guess plain HTTP.
  const guess = terminatesHttp ? { kind: 'http' as const } : {}
  return {
    check: { ...request, ...(sent ?? guess), ...serverNameOverride },
    isRequestGuessed: sent === undefined || entryPoint.hasOtherController === true,
    responseLimits: routeResult?.responseLimits,
  }
}

/**
 * Picks one unready Pod of a Service that has no ready endpoint. Its sockets, or its reply to the readiness probe, show
 * why it is not ready.
 */
function planUnreadyBackend(
  context: ExplainContext,
  request: ProbeCheck,
  serviceCall: ServiceCall,
): readonly ProbeBackend[] {
  const { service, protocol } = serviceCall
  const servicePort = service.spec?.ports?.find(
    (one) => one.port === serviceCall.port && (one.protocol ?? 'TCP') === protocol,
  )
  if (servicePort === undefined) return []
  // Mark every endpoint as ready, so that `findServiceEndpoints` returns the unready ones too.
  const slices = knownOrInferredSlices(context, service).map((slice) => ({
    ...slice,
    endpoints: (slice.endpoints ?? []).map((one) => ({ ...one, conditions: { ready: true } })),
  }))
  for (const { peer, ip, port } of findServiceEndpoints(context, slices, servicePort)) {
    const pod = realPod(peer)
    if (pod?.isReady !== false) continue
    const check = { ...request, address: ip.text, port }
    return [
      {
        pod,
        ip,
        protocol,
        check,
        serviceCall,
        isRequestGuessed: false,
        skipsRequest: true,
        failingReadinessProbe: findFailingReadinessProbe(pod, ip),
      },
    ]
  }
  return []
}
