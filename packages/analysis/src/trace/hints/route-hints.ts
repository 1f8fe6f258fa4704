// Hints for `ingress explain` on why a Gateway API route for the request's host does not get the request: the route
// does not attach to its parents, or the listener to which it is attached does not deliver the request.

import { type ClusterSnapshot, type Explanation, printRef } from '@kubewire/kube-model'
import { anyHostname, coversHostname, type ResolvedListener, type ResolvedRoute } from '@kubewire/kube-model/gateway'
import type { Model, SimulatedRequest } from '@kubewire/nginx-gen'
import { type GatewayTrace, hasIngressHost, whyNoGateways } from '@kubewire/nginx-gen/gateway'
import { isTakenByTlsPassthrough } from '@kubewire/nginx-gen/internal'
import { unhandledParents } from '../../input/gateway-input.ts'

/** A simulated request, and the Gateway that got it, if any. */
interface TracedRequest {
  readonly scheme: string
  /** In lower case, and without a port. */
  readonly host: string
  readonly port: number
  readonly gatewayTrace: GatewayTrace | undefined
}

/**
 * Explains why routes that match the request's host do not receive it. Returns at most 10 steps.
 *
 * @param gatewayTrace - undefined if no Gateway got the request, so that it went to the Ingresses
 */
export function routeHints(
  snapshot: ClusterSnapshot,
  model: Model,
  request: SimulatedRequest,
  gatewayTrace: GatewayTrace | undefined,
): readonly Explanation[] {
  const { scheme = 'http', port = scheme === 'https' ? 443 : 80 } = request
  const host = request.host.replace(/:\d+$/, '').toLowerCase()
  const { routes = [], gateways = [] } = model.gateway?.resolution ?? {}
  const isServed = gatewayTrace === undefined ? hasIngressHost(model, host) : gatewayTrace.rules.length > 0
  const listenersForHost = gateways
    .flatMap(({ listeners }) => listeners)
    .filter(({ hostname }) => coversHostname(hostname, host))
  const traced: TracedRequest = { scheme, host, port, gatewayTrace }
  const hints: Explanation[] = []
  for (const route of routes) {
    // If the request is served, skip routes without hostnames, which match every host.
    const isForHost = route.hostnames.some((name) => (name === anyHostname ? !isServed : coversHostname(name, host)))
    if (!isForHost) continue
    const attached = listenersForHost.filter((listener) => listener.routes.some(({ ref }) => ref === route.ref))
    // The listeners need no explanation if a Gateway serves the request, or if the route is attached to the listener
    // that got it.
    const omitsListeners = gatewayTrace !== undefined && (isServed || attached.includes(gatewayTrace.listener))
    const reasons = [
      ...attachmentProblems(snapshot, route),
      ...(omitsListeners ? [] : attached.map((listener) => whyListenerIsUnused(model, traced, listener))),
    ]
    for (const reason of new Set(reasons))
      hints.push({ where: 'why', what: `${printRef(route.ref)} ${reason}`, origin: [route.ref] })
  }
  return hints.slice(0, 10)
}

/** Says why a route does not attach to its parents, or is partly invalid. Each text follows the route's name. */
function attachmentProblems(snapshot: ClusterSnapshot, route: ResolvedRoute): readonly string[] {
  return [
    ...(route.object.spec?.parentRefs?.length ? [] : ['does not attach: it has no parentRefs']),
    ...unhandledParents(snapshot, route).map(({ message }) => `does not attach: ${message}`),
    ...route.parents
      .flatMap(({ conditions }) => conditions)
      .flatMap(({ type, status, reason, message }) => {
        if (type === 'Accepted' && status === 'False') return `does not attach (${reason}): ${message}`
        return type === 'PartiallyInvalid' ? `is partially invalid. ${message}` : []
      }),
  ]
}

/** Says why a listener to which a route is attached did not deliver the request to that route. */
function whyListenerIsUnused(
  model: Model,
  { scheme, host, port, gatewayTrace }: TracedRequest,
  { ref, object, fault: failure }: ResolvedListener,
): string {
  const listener = `listener ${object.name} of ${printRef(ref)}`
  if (failure !== undefined) return `is attached to ${listener}, which is invalid: ${failure.message}`
  const fitsRequest = object.port === port && object.protocol.toLowerCase() === scheme
  if (gatewayTrace !== undefined || !fitsRequest)
    return `is attached to ${listener} (${object.protocol}, port ${object.port}), which does not get this request`
  if (model.gateway?.ports.some((one) => one.port === port && isTakenByTlsPassthrough(model, one, host)))
    return `is attached to ${listener}, but a TLS listener on that port passes ${host} through`
  const obstacle = whyNoGateways(model)
  return obstacle === undefined
    ? `yields to an Ingress on a shared address; use --gateway to trace ${listener}`
    : `is not served: ${obstacle}`
}
