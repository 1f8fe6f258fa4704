// `kubewire ingress explain` simulates the nginx configuration (`model`) of one controller. This is its fallback for a
// host that another Ingress class or Gateway serves: the request is traced as the general `kubewire explain` would.

import { printRef } from '@kubewire/kube-model'
import type { GatewaySnapshot } from '@kubewire/kube-model/gateway'
import type { Model, SimulatedRequest } from '@kubewire/nginx-gen'
import { hasIngressHost } from '@kubewire/nginx-gen/gateway'
import type { IngressOptions } from '../../input/ingress-input.ts'
import type { Input } from '../../input/input.ts'
import { followInEachCreationOrder } from '../creation-orders.ts'
import { buildDiagnosis } from '../diagnosis.ts'
import { createExplainContext, type ExplainContext } from '../explain-context.ts'
import type { Diagnosis } from '../hop.ts'
import { runPlan } from '../hops.ts'
import type { EntryPoint } from '../plan.ts'
import { buildEntryPoints, nextRouteStep, throughBestEntryPoints } from './entry-points.ts'
import { anyHostRank, unmatchedRank } from './host-rank.ts'

/**
 * Explains a request whose host is served only by a class or Gateway outside `model`, by a Gateway that the files lack, or
 * by a TLS, TCP or UDP route.
 * Returns undefined otherwise, or if the caller chose an Ingress class.
 */
export function explainOtherController(
  input: Input,
  model: Model,
  request: SimulatedRequest,
  ingress: IngressOptions = {},
): Diagnosis | undefined {
  const { scheme = 'http', path = '/', port = scheme === 'https' ? 443 : 80 } = request
  const host = request.host.replace(/:\d+$/, '').toLowerCase()
  if (ingress.ingressClass !== undefined || hasIngressHost(model, host)) return undefined
  const { gateways }: GatewaySnapshot = input.snapshot
  const context = createExplainContext(input, { ingress, syntax: 'command' })
  // `lacksUrl` would mean that the user gave only `HOST:PORT`.
  const webRequest = { ...request, scheme, host, path, port, protocol: 'TCP', lacksUrl: false, clientIp: undefined }
  // A Gateway that the files lack has no known controller, and may serve any host that its routes match.
  const isMissingGateway = ({ gateway }: EntryPoint): boolean =>
    !input.isCluster && gateway !== undefined && !gateways?.get(gateway.ref.name, gateway.ref.namespace)
  // An entry point is an Ingress class or Gateway, and a lower rank is a closer match. Keep those that name the host
  // exactly or by a wildcard.
  const entryPointsIn = (orderContext: ExplainContext): readonly EntryPoint[] =>
    buildEntryPoints(orderContext, webRequest).filter(
      (one) => one.hostMatchRank < (isMissingGateway(one) && !hasCatchAllRule(model) ? unmatchedRank : anyHostRank),
    )
  const entryPoints = entryPointsIn(context)
  // The caller's own simulation covers HTTP at its controller, but not TLS, TCP or UDP routes (`streams`).
  const isInModel = entryPoints.some(
    (one) => !one.hasOtherController && one.trafficKind !== 'streams' && !isMissingGateway(one),
  )
  if (entryPoints.length === 0 || isInModel) return undefined
  // Trace the request from a controller Pod through the routes of each best-ranked entry point.
  const hops = followInEachCreationOrder(context, host, 'verdict', (orderContext) =>
    runPlan(orderContext, [
      throughBestEntryPoints(entryPointsIn(orderContext), (one) => nextRouteStep(one, one.pods[0], webRequest)),
    ]),
  )
  const { gateway, name } = entryPoints.toSorted((a, b) => a.hostMatchRank - b.hostMatchRank)[0] ?? {}
  return buildDiagnosis(context, `through ${gateway ? printRef(gateway.ref) : name}`, hops)
}

/** Reports whether an Ingress has a rule without a host. */
function hasCatchAllRule({ servers }: Model): boolean {
  return servers.some(({ host, locations }) => host === '_' && locations.some(({ route }) => route.ingress))
}
