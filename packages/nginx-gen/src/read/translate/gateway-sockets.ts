// Groups the listeners of Gateways by the port that they share, and finds the nginx port for each group. Used when
// Gateways are translated and their Services are planned.
//
// A "socket" here is a string that names such a group:
//
// - `http` or `https` for a Gateway on the "address of the Ingresses". Such a Gateway is reached through the
//   controller's own Service, on the nginx ports that also serve Ingresses.
// - A name such as `shop/edge:443` for a Gateway with its own Service. nginx listens for it on a `localPort` from 20000
//   up, which the controller records in a ConfigMap.
//
// TLS listeners keep their local port when HTTPS listeners join or leave them. The Service then keeps its `targetPort`,
// and no client of a passed-through host reaches the HTTPS server, which has the wrong certificate.
//
// A `Fault` is an error, with the reason and message for a status condition.

import type { ClusterSnapshot, ConfigMap } from '@kubewire/kube-model'
import {
  type Fault,
  frontendValidation,
  type Gateway,
  isTrue,
  type Listener,
  type ResolvedGateway,
  type ResolvedListener,
} from '@kubewire/kube-model/gateway'
import { isStreamListener, isTerminatingTlsListener, perGatewaySocket } from '@kubewire/kube-model/internal/gateway'
import type { ControllerOptions } from '../flags/controller-options.ts'
import { type GatewayOptions, gatewayPortRange, portsConfigMapOf, sharesAddress } from '../flags/gateway-options.ts'
import { gatewayServiceName, gatewayServicePortName } from '../model/gateway-keys.ts'

/** Returns the socket name of a listener, or the reason why the address of the Ingresses cannot serve it. */
export function listenerSocketOrError(
  options: ControllerOptions,
  gatewayOptions: GatewayOptions,
  gateway: Gateway,
  listener: Listener,
): string | Fault {
  if (!sharesAddress(gatewayOptions, gateway)) return perGatewaySocket(gateway, listener)
  if (isTerminatingTlsListener(listener))
    return {
      reason: 'UnsupportedValue',
      message:
        'on the address shared with Ingresses, tls.mode of a TLS listener must be Passthrough; Terminate needs --gateway-service-type',
    }
  if (listener.protocol === 'TLS' && [443, options.httpsPort].includes(listener.port)) {
    const prefix = 'on the address shared with Ingresses, a TLS listener needs'
    if (!options.sslPassthrough) return { reason: 'PortUnavailable', message: `${prefix} --enable-ssl-passthrough` }
    // A wildcard or missing hostname would intercept the hosts of other namespaces before nginx sees a request.
    const isExact = listener.hostname?.startsWith('*') === false
    return isExact ? 'https' : { reason: 'UnsupportedValue', message: `${prefix} a hostname without a wildcard` }
  }
  if (isStreamListener(listener))
    return {
      reason: 'PortUnavailable',
      message: `the address shared with Ingresses serves only HTTP, HTTPS and TLS on the HTTPS port; this ${listener.protocol} listener needs --gateway-service-type`,
    }
  const ports = listener.protocol === 'HTTPS' ? [443, options.httpsPort] : [80, options.httpPort]
  if (!ports.includes(listener.port))
    return {
      reason: 'PortUnavailable',
      message: `the address shared with Ingresses serves ${listener.protocol} on port ${ports[0]} only; other ports need --gateway-service-type`,
    }
  if (frontendValidation(gateway, listener) !== undefined)
    return {
      reason: 'UnsupportedValue',
      message:
        'client certificates cannot be validated on the address shared with Ingresses; see --gateway-service-type',
    }
  return listener.protocol.toLowerCase()
}

/**
 * Returns the socket that the clients of a rejected listener would reach, or `undefined` if they reach none. On the
 * address of the Ingresses only the port counts, because the listener may have been rejected for its protocol.
 */
export function rejectedListenerSocket(
  { httpPort, httpsPort }: ControllerOptions,
  gatewayOptions: GatewayOptions,
  gateway: Gateway,
  listener: Listener,
): string | undefined {
  if (!sharesAddress(gatewayOptions, gateway)) return perGatewaySocket(gateway, listener)
  if ([443, httpsPort].includes(listener.port)) return 'https'
  return [80, httpPort].includes(listener.port) ? 'http' : undefined
}

/**
 * Groups the accepted listeners of an accepted Gateway by socket. A listener whose certificate is missing keeps its
 * port. TLS listeners that share a socket with HTTPS form a group of their own (`passthroughSocket`).
 */
export function listenersBySocket({
  conditions,
  listeners,
}: ResolvedGateway): ReadonlyMap<string, readonly ResolvedListener[]> {
  if (!isTrue(conditions, 'Accepted')) return new Map()
  const accepted = listeners.filter((listener) => isTrue(listener.conditions, 'Accepted'))
  const httpsListeners = accepted.filter(({ object }) => object.protocol === 'HTTPS')
  const httpsSockets = new Set(['https', ...httpsListeners.map(({ socket }) => socket)])
  return Map.groupBy(accepted, ({ object, socket }) =>
    object.protocol === 'TLS' && httpsSockets.has(socket) ? passthroughSocket(socket) : socket,
  )
}

/**
 * Returns the socket name for TLS listeners that share a port with HTTPS. They get their own nginx port, in front of
 * the HTTPS one.
 */
export function passthroughSocket(httpsSocket: string): string {
  return `${httpsSocket}/TLS`
}

/**
 * Parses the ConfigMap of ports into a map from socket name to nginx port. Its keys are the ports, so none can be
 * assigned twice.
 */
export function parsePortsConfigMap(configMap: ConfigMap | undefined): ReadonlyMap<string, number> {
  return new Map(
    Object.entries(configMap?.data ?? {})
      // Only keys from 20000 to 29999 are ports. The ConfigMap also stores the last good parameters of GatewayClasses.
      .filter(([key]) => /^2\d{4}$/.test(key))
      .map(([port, socket]) => [socket, Number(port)]),
  )
}

/**
 * Returns the recorded port of a socket of `listenersBySocket`. TLS listeners whose HTTPS listeners have gone keep the
 * port that is still recorded under `passthroughSocket`.
 */
export function recordedPortOf(
  socket: string,
  [listener]: readonly ResolvedListener[],
  localPortBySocket: ReadonlyMap<string, number>,
): number | undefined {
  const isTls = listener?.object.protocol === 'TLS'
  return (isTls ? localPortBySocket.get(passthroughSocket(socket)) : undefined) ?? localPortBySocket.get(socket)
}

/**
 * Returns the sockets whose only recorded port belongs to TLS listeners, although HTTPS listeners have joined them. The
 * ConfigMap looks the same if TLS has joined HTTPS, so the name of the Service's port tells which came first.
 */
export function socketsAwaitingHttpsPort(
  gateway: ResolvedGateway,
  snapshot: ClusterSnapshot,
  localPortBySocket: ReadonlyMap<string, number>,
): readonly string[] {
  return [...listenersBySocket(gateway)].flatMap(([name, [listener]]) => {
    if (listener === undefined || name !== passthroughSocket(listener.socket)) return []
    if (localPortBySocket.has(name) || !localPortBySocket.has(listener.socket)) return []
    const service = snapshot.services.get(gatewayServiceName(gateway.ref.name), gateway.ref.namespace)
    const wasTlsFirst = service?.spec?.ports?.some((port) => port.name === gatewayServicePortName(listener.object))
    return wasTlsFirst ? [listener.socket] : []
  })
}

/** One socket of a Gateway, with its listeners and its nginx port. */
export interface AssignedSocket {
  readonly gateway: ResolvedGateway
  readonly socket: string
  /** The accepted listeners on this socket. */
  readonly acceptedListeners: readonly [ResolvedListener, ...ResolvedListener[]]
  /** The port on which nginx listens. It is `undefined` if the Gateway shares the address of the Ingresses. */
  readonly localPort: number | undefined
}

/** Returns the sockets that nginx serves, skipping those that have no port assigned yet. */
export function assignSocketPorts(
  gateways: readonly ResolvedGateway[],
  snapshot: ClusterSnapshot,
  options: GatewayOptions,
): readonly AssignedSocket[] {
  // `serviceType` is `--gateway-service-type`. Without it no Gateway gets its own Service, so no ports are recorded.
  const localPortBySocket = parsePortsConfigMap(
    options.serviceType === undefined ? undefined : portsConfigMapOf(snapshot, options),
  )
  let nextOfflinePort: number = gatewayPortRange.first
  const assigned: AssignedSocket[] = []
  for (const gateway of gateways) {
    const sockets = new Map(listenersBySocket(gateway))
    // Until the HTTPS listeners have a port, the TLS listeners are served as if they were alone.
    for (const socket of socketsAwaitingHttpsPort(gateway, snapshot, localPortBySocket)) {
      sockets.set(socket, sockets.get(passthroughSocket(socket)) ?? [])
      sockets.delete(passthroughSocket(socket))
    }
    for (const [socket, listeners] of sockets) {
      const acceptedListeners = listeners as AssignedSocket['acceptedListeners']
      if (sharesAddress(options, gateway.object)) {
        assigned.push({ gateway, socket, acceptedListeners, localPort: undefined })
        continue
      }
      // Offline tools have no record of ports, so they number them consecutively.
      const localPort = isOffline(options) ? nextOfflinePort++ : recordedPortOf(socket, listeners, localPortBySocket)
      if (localPort !== undefined) assigned.push({ gateway, socket, acceptedListeners, localPort })
    }
  }
  return assigned
}

/**
 * Reports whether the caller is an offline tool, such as `kubewire explain`, which translates manifests without a
 * running controller. Only those set `assumedClasses`, further GatewayClasses to treat as this controller's.
 */
export function isOffline({ assumedClasses }: GatewayOptions): boolean {
  return assumedClasses !== undefined
}
