// The TLS, TCP and UDP ports of Gateways, and the route that gets the connections of each server name.

import { compareText } from '@kubewire/kube-model'
import {
  coveringHostnames,
  type ResolvedGateway,
  type ResolvedListener,
  type ResolvedRoute,
  servedHostnames,
} from '@kubewire/kube-model/gateway'
import { isStreamListener } from '@kubewire/kube-model/internal/gateway'
import { sourceRanges } from '../annotations/source-ranges.ts'
import { featureOf } from '../model/annotation.ts'
import type { GatewayStream } from '../model/gateway.ts'
import type { StreamTarget } from '../model/stream.ts'
import type { GatewayOptions } from '../options/gateway-options.ts'
import type { SlicesOf } from './endpoints.ts'
import { parametersOf } from './gateway-parameters.ts'
import { acceptedPolicy } from './gateway-policy.ts'
import { placedSockets } from './gateway-ports.ts'
import type { Base } from './model-parts.ts'
import { streamBackend } from './stream-backend.ts'

/** The ports that nginx serves. `routesOf` gives the routes of a listener in order of precedence. */
export function gatewayStreams(
  gateways: readonly ResolvedGateway[],
  { context, reader }: Pick<Base, 'context' | 'reader'>,
  slicesOf: SlicesOf,
  routesOf: (listener: ResolvedListener) => readonly ResolvedRoute[],
): readonly GatewayStream[] {
  const { snapshot, options } = context
  const targetsOf = ({ ref, rules }: ResolvedRoute): readonly StreamTarget[] =>
    rules
      .flatMap(({ targets }) => targets)
      .map(({ weight, backend: to }) => ({
        weight,
        ...(to && {
          backend: streamBackend(to.service, to.port, ref.kind === 'UDPRoute' ? 'UDP' : 'TCP', slicesOf, context),
        }),
      }))
  return placedSockets(gateways, snapshot, options.gateway as GatewayOptions).flatMap(
    ({ gateway, accepted, localPort }) => {
      const { port, protocol } = accepted[0].object
      if (localPort === undefined || !isStreamListener({ protocol })) return []
      const hosts = [...routesByName(accepted, routesOf)].sort(([a], [b]) => compareText(a, b))
      const targets = new Map(
        [...new Set(hosts.map(([, route]) => route))].map((route) => [route, route && targetsOf(route)]),
      )
      const parameters = parametersOf(snapshot, options.gateway as GatewayOptions, gateway.object)
      const { policy } = acceptedPolicy(context, reader, gateway.object) ?? {}
      return {
        ...{ gateway: gateway.ref, port, protocol, localPort, parameters },
        ...(policy && { sourceRanges: featureOf(policy.features, sourceRanges) }),
        hosts: hosts.map(([hostname, route]) => ({
          hostname,
          ...(route && { route: route.ref }),
          targets: targets.get(route) ?? [],
        })),
      }
    },
  )
}

/** A name belongs to its most specific listener, and there to the most specific hostname of the oldest route. */
function routesByName(
  listeners: readonly ResolvedListener[],
  routesOf: (listener: ResolvedListener) => readonly ResolvedRoute[],
): ReadonlyMap<string, ResolvedRoute | undefined> {
  const hostnameOf = ({ object, hostname }: ResolvedListener): string => (object.protocol === 'TLS' ? hostname : '*')
  const own = new Set(listeners.map(hostnameOf))
  const found = new Map<string, ResolvedRoute | undefined>([...own].map((name) => [name, undefined]))
  const specificity = (name: string): number => (name.startsWith('*') ? name.length : 1000)
  for (const listener of listeners) {
    const hostname = hostnameOf(listener)
    const claims = routesOf(listener).flatMap((route) =>
      (listener.object.protocol === 'TLS' ? route.hostnames : ['*']).map((name) => ({ route, name })),
    )
    for (const { route, name } of claims.sort((a, b) => specificity(b.name) - specificity(a.name)))
      for (const served of servedHostnames([name], hostname))
        if (found.get(served) === undefined && coveringHostnames(served).find((one) => own.has(one)) === hostname)
          found.set(served, route)
  }
  return found
}
