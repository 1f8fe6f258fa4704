// Finds the listener and the routes of a Gateway that match a connection, for `explain` (gateway-hop.ts).
//
// A port's `trafficKind` is `requests` for HTTP and HTTPS, `streams` for TLS, TCP and UDP, and undefined if nothing
// listens. A request `lacksUrl` if the user gave `HOST:PORT` instead of a URL.

import { anyHostname, coveringHostnames, type ResolvedListener, type ResolvedRoute } from '@kubewire/kube-model/gateway'
import { isStreamListener } from '@kubewire/kube-model/internal/gateway'
import { createLookup, type Lookup } from '../../input/lookup.ts'
import type { EntryPoint } from '../plan.ts'
import { isHttp, type WebRequest } from '../web/web-request.ts'
import type { ParentGateway } from './gateway-checks.ts'

/** Looks up routes by the hostnames that they list. */
export const routesWithHostname: Lookup<ResolvedRoute> = createLookup(({ hostnames }) => hostnames)

/** What a Gateway does on the port of a connection. */
export interface ListenerMatch {
  readonly trafficKind: EntryPoint['trafficKind']
  /** The listener whose hostname matches most specifically. */
  readonly listener: ResolvedListener | undefined
}

/** Finds the listener for a connection, and whether its port serves HTTP requests or TLS, TCP or UDP streams. */
export function matchListener({ gateway, isMissingFromInput }: ParentGateway, request: WebRequest): ListenerMatch {
  const { host, port, protocol: transport } = request
  // For `a.b.c`, the covering hostnames are `a.b.c`, `*.b.c`, `*.c` and `*`, in this order.
  const hostnames = coveringHostnames(host)
  const listenerProtocols = transport === 'TCP' ? ['HTTP', 'HTTPS', 'TLS', 'TCP'] : [transport]
  const usable = gateway.listeners.filter(({ object }) => listenerProtocols.includes(object.protocol))
  if (isMissingFromInput) return inferListenerMatch(usable, hostnames, request)
  const onPort = usable.filter(({ object }) => object.port === port)
  if (onPort.length === 0) return { listener: undefined, trafficKind: undefined }
  const listener = mostSpecificListener(onPort, hostnames, transport)
  const isStream = listener ? isStreamListener(listener.object) : onPort.every(({ object }) => isStreamListener(object))
  return { listener, trafficKind: isStream ? 'streams' : 'requests' }
}

/** For a Gateway that is not in the input, infers the use of the port from the routes of its placeholder listeners. */
function inferListenerMatch(
  listeners: readonly ResolvedListener[],
  hostnames: readonly string[],
  request: WebRequest,
): ListenerMatch {
  const { port, scheme, lacksUrl } = request
  const takesStream = (one: ResolvedListener): boolean => {
    if (one.object.protocol === 'TLS') return hasRouteForHostnames(one, hostnames) && (lacksUrl || scheme === 'https')
    if (!isStreamListener(one.object)) return false
    return one.routes.some(({ object }) => object.spec?.parentRefs?.some((ref) => ref.port === port))
  }
  const listener = listeners.find(takesStream)
  if (listener) return { listener, trafficKind: 'streams' }
  return { listener: undefined, trafficKind: isHttp(request) ? 'requests' : undefined }
}

/** Returns the listener whose hostname matches best. On a tie, prefers one with a route that names the host. */
function mostSpecificListener(
  listeners: readonly ResolvedListener[],
  hostnames: readonly string[],
  transport: string,
): ResolvedListener | undefined {
  // A TCP or UDP listener matches any host.
  const hostnameOf = ({ object, hostname }: ResolvedListener): string =>
    object.protocol === transport ? anyHostname : hostname
  for (const name of hostnames) {
    const tied = listeners.filter((one) => hostnameOf(one) === name)
    if (tied.length > 0) return tied.find((one) => hasRouteForHostnames(one, hostnames)) ?? tied[0]
  }
  return undefined
}

/** Reports whether one of the listener's routes lists one of these hostnames, other than `*`. */
function hasRouteForHostnames({ routes }: ResolvedListener, hostnames: readonly string[]): boolean {
  const named = hostnames.filter((name) => name !== anyHostname)
  return routesWithHostname(routes, named).length > 0
}

/**
 * Returns the routes of these kinds whose hostnames match the host. A route without hostnames counts only if a listener
 * matches the host.
 */
export function routesForHost(
  { gateway, routes }: ParentGateway,
  host: string,
  kinds: readonly string[],
): readonly ResolvedRoute[] {
  const names = coveringHostnames(host)
  const hasListener = gateway.listeners.some(({ hostname }) => names.includes(hostname))
  return routesWithHostname(routes, names).filter(
    ({ ref, hostnames }) => kinds.includes(ref.kind) && (hasListener || !hostnames.includes(anyHostname)),
  )
}
