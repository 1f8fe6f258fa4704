// The fallback of `ingress explain` for a host that the simulated nginx does not serve. It follows the request through
// the other Ingress class or Gateway with the `explain` engine.

import { printRef } from '@kubewire/kube-model'
import type { Model, SimulatedRequest } from '@kubewire/nginx-gen'
import { hasIngressHost } from '@kubewire/nginx-gen/gateway'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { diagnosisOf } from './diagnosis.ts'
import { createExplainContext } from './explain-context.ts'
import { anyHostRank } from './gateway-hop.ts'
import type { Diagnosis } from './hop.ts'
import { follow } from './hops.ts'
import { entryPointsFor, throughBest, toRoutes } from './web-hops.ts'

/**
 * Explains a request whose host is served only by a class or Gateway outside `model`, or by a TLS, TCP or UDP route.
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
  const context = createExplainContext(input, { ingress })
  const webRequest = { ...request, scheme, host, path, port, protocol: 'TCP', lacksUrl: false, clientIp: undefined }
  // Keep the classes and Gateways that name the host exactly or by a wildcard.
  const entryPoints = entryPointsFor(context, webRequest).filter(({ rank }) => rank < anyHostRank)
  const isInModel = entryPoints.some(
    ({ hasOtherController, trafficKind }) => !hasOtherController && trafficKind !== 'streams',
  )
  if (entryPoints.length === 0 || isInModel) return undefined
  const hops = follow(context, [
    throughBest(entryPoints, (entryPoint) => toRoutes(entryPoint, entryPoint.pods[0], webRequest)),
  ])
  const { gateway, name } = entryPoints[0] ?? {}
  return diagnosisOf(context, `through ${gateway ? printRef(gateway.ref) : name}`, hops)
}
