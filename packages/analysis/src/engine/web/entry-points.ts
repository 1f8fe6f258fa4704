// Lists the *entry points* for a request, which are the Ingress classes and Gateways that could take it, and chooses
// among them.

import type { GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { simulateGateway } from '@kubewire/nginx-gen/gateway'
import { isSameInstallation } from '../../cluster/controllers.ts'
import { unsimulated } from '../../cluster/doubt-reason.ts'
import { gatewayRoutesOf } from '../../input/gateway-input.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import { peerOf } from '../clients/peers.ts'
import type { ExplainContext } from '../explain-context.ts'
import { buildGatewayEntryPoints } from '../gateway/gateway-hop.ts'
import { buildIngressEntryPoints } from '../ingress/ingress-hop.ts'
import { type EntryPoint, type Fork, forkAlternatives, nextStep, type PendingStep, type StepPlan } from '../plan.ts'
import { isHttp, type WebRequest } from './web-request.ts'

/**
 * Returns the Ingress classes and Gateways that could take the request. Callers choose among them by `hostMatchRank`,
 * which is 0 for an exact host, 1 for a wildcard, and higher for weaker matches.
 */
export function buildEntryPoints(context: ExplainContext, request: WebRequest): readonly EntryPoint[] {
  const snapshot: GatewaySnapshot = context.snapshot
  const hasIngresses = isHttp(request) && snapshot.ingresses.size > 0
  const hasRoutingObjects = hasIngresses || snapshot.gateways?.size || gatewayRoutesOf(snapshot).length > 0
  if (!hasRoutingObjects) return []
  const ingressClasses = hasIngresses
    ? buildIngressEntryPoints(context, context.cluster.controller(), request.host)
    : []
  const gateways = buildGatewayEntryPoints(context, request)
  // If an Ingress and a Gateway share a controller's address, only one of them gets the request.
  const shadowed = ingressClasses.flatMap((ingressClass) => {
    const { nginxController } = ingressClass
    if (nginxController === undefined) return []
    const sharing = gateways.filter(
      (one) => one.nginxController && isSameInstallation(one.nginxController, nginxController),
    )
    if (sharing.length === 0) return []
    // `simulateGateway` returns undefined if the Gateway does not get it.
    return simulateGateway(nginxController.translation.value, request) === undefined ? sharing : [ingressClass]
  })
  return [...ingressClasses, ...gateways].filter((one) => !shadowed.includes(one))
}

/**
 * Continues through the entry points with the best (lowest) rank. If several tie, each is followed as an alternative,
 * because the input does not show which one DNS points to.
 */
export function throughBestEntryPoints(
  entryPoints: readonly EntryPoint[],
  stepFor: (entryPoint: EntryPoint) => PendingStep,
): Fork {
  const rank = Math.min(...entryPoints.map((one) => one.hostMatchRank))
  const best = entryPoints.filter((one) => one.hostMatchRank === rank)
  return forkAlternatives(
    best.map((entryPoint) => [stepFor(entryPoint)]),
    {
      what: `${best.map(({ name }) => name).join(' and ')} both claim the host`,
      reason: unsimulated('public DNS'),
      fix: 'connect to the address of one, and send the host in the Host header',
    },
  )
}

/**
 * Returns the `route` step for an entry point. `pod` is the controller Pod. Without it, the controller is an `unseen`
 * peer: a Pod that is not in the input.
 */
export function nextRouteStep(entryPoint: EntryPoint, pod: KnownPod | undefined, request: WebRequest): PendingStep {
  return nextStep('route', {
    entryPoint,
    request,
    controller: pod
      ? peerOf(pod)
      : { kind: 'unseen', name: entryPoint.name, mayBeExternal: entryPoint.mayBeCloudService },
  })
}

/** Continues through the entry points that have the lowest rank. */
export function throughEntryPoints(entryPoints: readonly EntryPoint[], from: FlowEnd, request: WebRequest): StepPlan {
  return [throughBestEntryPoints(entryPoints, (entryPoint) => nextStep('entryPoint', { from, entryPoint, request }))]
}

/**
 * Returns the Ingress classes and Gateways that have this address and listen on the port. If none listens, returns all
 * that have the address, so that the missing listener is reported, unless a Service or node shares the address
 * (`hasOtherAddressOwner`).
 */
export function entryPointsAtAddress(
  entryPoints: readonly EntryPoint[],
  address: string,
  port: number,
  hasOtherAddressOwner: boolean,
): readonly EntryPoint[] {
  const withAddress = entryPoints.filter(({ addresses }) => addresses.includes(address))
  // A Gateway's `trafficKind` is undefined if it has no listener on the port. An Ingress class listens on 80 and 443.
  const listening = withAddress.filter(({ trafficKind, gateway }) =>
    gateway ? trafficKind !== undefined : port === 80 || port === 443,
  )
  return listening.length > 0 || hasOtherAddressOwner ? listening : withAddress
}
