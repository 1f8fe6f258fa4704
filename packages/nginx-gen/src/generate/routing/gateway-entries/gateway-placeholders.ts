// Builds the routing table entries for Gateway listeners that serve no HTTP rules: TLS listeners and invalid listeners.
// These placeholders reserve a hostname, so that a less specific listener or rule does not get its requests.
//
// A *socket* identifies a port in its keys: `http` or `https` for a port that is shared with Ingresses, or else the
// port's local number.

import { anyHostname, type ResolvedListener, type ResolvedRoute, servedHostnames } from '@kubewire/kube-model/gateway'
import { listenersIncludingWaiting } from '@kubewire/kube-model/internal/gateway'
import type { GatewayModel } from '../../../read/model/gateway.ts'
import { routerPortKey } from '../../../read/model/gateway-keys.ts'
import { listenerKey, rejectedHostKey } from './gateway-keys.ts'

/** Adds all placeholders to `entries`, which must already have the entries of the listeners that serve requests. */
export function addPlaceholderEntries(entries: Map<string, string>, gateway: GatewayModel): void {
  addPassthroughListeners(entries, gateway)
  addNonServingListeners(entries, gateway)
  addRejectedHosts(entries, gateway)
}

/** Returns the JSON of a listener's entry, whether or not the listener serves requests. */
export function printListener({ hostname, object }: ResolvedListener): string {
  return JSON.stringify({ name: hostname, port: object.port })
}

/** Adds a listener entry on the HTTPS port for each TLS passthrough hostname. */
function addPassthroughListeners(entries: Map<string, string>, gateway: GatewayModel): void {
  for (const { own: ownPorts, hosts, port } of gateway.passthrough ?? []) {
    // `ownPorts` is absent if the HTTPS port is shared.
    const socket = String(ownPorts?.httpsPort ?? 'https')
    for (const { hostname: name } of hosts)
      entries.set(listenerKey(socket, name), JSON.stringify({ name, port, isPassthrough: true }))
  }
}

/** Adds an entry for each of the `nonServingListeners` that has a hostname, unless another listener has that entry. */
function addNonServingListeners(entries: Map<string, string>, gateway: GatewayModel): void {
  for (const { listener, socket } of nonServingListeners(gateway)) {
    const key = listenerKey(socket, listener.hostname)
    if (listener.hostname !== anyHostname && !entries.has(key)) entries.set(key, printListener(listener))
  }
}

function addRejectedHosts(entries: Map<string, string>, gateway: GatewayModel): void {
  for (const listener of invalidSharedListeners(gateway))
    for (const route of listener.routes)
      for (const [key, text] of rejectedHostEntries(route, listener)) entries.set(key, text)
}

type ListenerSource = Pick<GatewayModel, 'resolution' | 'ports'>

/**
 * Returns the listeners that occupy a hostname on an HTTP or HTTPS port but serve no HTTP requests there: invalid
 * listeners (those with a `fault`) and TLS listeners. They keep their hostname, so that a less specific listener does
 * not get its requests.
 */
function nonServingListeners({
  resolution,
  ports,
}: ListenerSource): readonly { listener: ResolvedListener; socket: string }[] {
  // Maps each port's name in `resolution`, the validated Gateway API objects, to its name in table keys.
  const socketByPortName = new Map<string | undefined, string>(
    ports.map((port) => [port.socket ?? '', routerPortKey(port)]),
  )
  // The listeners of ListenerSets that wait for their Gateway to be accepted can reserve a hostname too.
  return resolution.gateways.flatMap(listenersIncludingWaiting).flatMap((listener) => {
    // `heldSocket` is the port on which the listener reserves its hostname, even while it is invalid.
    const socket = socketByPortName.get(listener.heldSocket)
    const servesNoHttp = listener.fault !== undefined || listener.object.protocol === 'TLS'
    return servesNoHttp && socket !== undefined ? { listener, socket } : []
  })
}

/**
 * Returns the invalid listeners on the ports shared with Ingresses, each with the socket that its clients connect to.
 * The hosts of their routes answer 503 (see `rejectedHostEntries`).
 */
export function invalidSharedListeners({ resolution }: ListenerSource): readonly ResolvedListener[] {
  return resolution.gateways
    .flatMap(({ listeners }) => listeners)
    .flatMap((listener) => {
      const { fault: error, heldSocket: socket } = listener
      const isShared = socket === 'http' || socket === 'https'
      return error !== undefined && isShared ? { ...listener, socket } : []
    })
}

/**
 * Returns the entries that mark the hosts of a route on an invalid listener. Those hosts answer 503, so that a rule
 * without a hostname cannot get their requests.
 */
export function rejectedHostEntries(
  { hostnames }: ResolvedRoute,
  { socket, hostname }: Pick<ResolvedListener, 'socket' | 'hostname'>,
): readonly (readonly [key: string, text: string])[] {
  return servedHostnames(hostnames, hostname)
    .filter((name) => name !== anyHostname)
    .map((name) => [rejectedHostKey(socket, name), '{}'])
}
