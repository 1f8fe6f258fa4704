// Maps the listeners of Gateways to nginx ports, and builds the HTTP and HTTPS ports of the model. Used when Gateways
// are translated and their Services are planned.
//
// A "socket" here is the name of a port that listeners can share:
//
// - `http` or `https` for a Gateway on the "address of the Ingresses". Such a Gateway is reached through the
//   controller's own Service, on the nginx ports that also serve Ingresses.
// - A name such as `shop/edge:443` for a Gateway with its own Service. nginx listens for it on a `localPort` from 20000
//   up, which the controller records in a ConfigMap.
//
// "Offline tools", such as `kubewire explain`, translate manifests without a running controller. A `Fault` is an error,
// with the reason and message for a status condition.

import { type ClusterSnapshot, type ConfigMap, deepEqual, groupBy, type Secret } from '@kubewire/kube-model'
import {
  coveringHostnames,
  type Fault,
  frontendValidation,
  type Gateway,
  isTrue,
  type Listener,
  type ResolvedGateway,
  type ResolvedListener,
} from '@kubewire/kube-model/gateway'
import { isStreamListener, perGatewaySocket } from '@kubewire/kube-model/internal/gateway'
import { coversHost } from '../../language/encoding/certificate.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import { type GatewayOptions, gatewayPortRange, portsConfigMapOf, sharesAddress } from '../flags/gateway-options.ts'
import type { GatewayParameters, GatewayPolicy, GatewayPort } from '../model/gateway.ts'
import type { Certificate } from '../model/tls.ts'
import { readParametersOrEmpty } from './gateway-parameters.ts'

/** Returns the socket name of a listener, or the reason why the address of the Ingresses cannot serve it. */
export function listenerSocketOrError(
  options: ControllerOptions,
  gatewayOptions: GatewayOptions,
  gateway: Gateway,
  listener: Listener,
): string | Fault {
  if (!sharesAddress(gatewayOptions, gateway)) return perGatewaySocket(gateway, listener)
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
  return groupBy(accepted, ({ object, socket }) =>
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
 * Adds the certificates and files that a port needs to the model. `caFile` and `addKeyPairFile` return the name of the added
 * file, which for `addKeyPairFile` contains a certificate and its key. `policy` returns the settings that the Gateway's
 * `parametersRef` applies to all its routes.
 */
export interface PortResourceCollector {
  addCertificate(secret: Secret): Certificate
  addCaFile(bundles: readonly ConfigMap[]): string
  addKeyPairFile(secret: Secret): string
  addPolicy(gateway: Gateway): GatewayPolicy | undefined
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
    for (const [socket, listeners] of listenersBySocket(gateway)) {
      const acceptedListeners = listeners as AssignedSocket['acceptedListeners']
      if (sharesAddress(options, gateway.object)) {
        assigned.push({ gateway, socket, acceptedListeners, localPort: undefined })
        continue
      }
      // Offline tools have no record of ports, so they number them consecutively.
      const localPort = isOffline(options) ? nextOfflinePort++ : localPortBySocket.get(socket)
      if (localPort !== undefined) assigned.push({ gateway, socket, acceptedListeners, localPort })
    }
  }
  return assigned
}

/** Only offline tools set `assumedClasses`, further GatewayClasses to treat as this controller's. */
function isOffline({ assumedClasses }: GatewayOptions): boolean {
  return assumedClasses !== undefined
}

/** Builds the model's HTTP and HTTPS ports for all Gateways. */
export function buildGatewayHttpPorts(
  gateways: readonly ResolvedGateway[],
  snapshot: ClusterSnapshot,
  options: GatewayOptions,
  resources: PortResourceCollector,
): readonly GatewayPort[] {
  const assigned = assignSocketPorts(gateways, snapshot, options)
  const socketsWithLocalPort = new Set(
    assigned.filter(({ localPort }) => localPort !== undefined).map(({ socket }) => socket),
  )
  return assigned
    .filter(({ acceptedListeners }) => !isStreamListener(acceptedListeners[0].object))
    .map(({ gateway, socket, acceptedListeners, localPort }) => {
      const { object, clientValidation } = acceptedListeners[0]
      // A listener can be accepted and still have an error, such as a missing certificate. It then serves no traffic.
      const listeners = acceptedListeners.filter(({ fault }) => fault === undefined)
      const parameters = readParametersOrEmpty(snapshot, options, gateway.object)
      return {
        gateway: gateway.ref,
        port: object.port,
        scheme: object.protocol === 'HTTPS' ? 'https' : 'http',
        localPort,
        socket,
        listeners,
        ...certificatesByName(listeners, resources),
        clientValidation: clientValidation && {
          caFile: resources.addCaFile(clientValidation.caBundles),
          isOptional: clientValidation.isOptional,
        },
        clientPairFile: gateway.clientCertificate && resources.addKeyPairFile(gateway.clientCertificate),
        parameters,
        policy: resources.addPolicy(gateway.object),
        ...(socketsWithLocalPort.has(passthroughSocket(socket)) && { isBehindPassthrough: true }),
        ...(isAssumedShared(options, gateway, parameters) && { isAssumedShared: true }),
      }
    })
}

/**
 * Offline tools give every Gateway its own port by default. Reports whether this Gateway could share the address of the
 * Ingresses in a real cluster, in which case it treats forwarded headers as Ingresses do. That is assumed if the
 * options say nothing about sharing, and nothing in the Gateway needs its own Service.
 */
function isAssumedShared(
  options: GatewayOptions,
  { object: gateway, listeners }: ResolvedGateway,
  parameters: GatewayParameters,
): boolean {
  const { shared = [], serviceType } = options
  const isDecidedByOptions = serviceType !== undefined || shared.length > 0
  if (!isOffline(options) || isDecidedByOptions) return false
  const canShare = ({ object: listener }: ResolvedListener): boolean =>
    [80, 443].includes(listener.port) && frontendValidation(gateway, listener) === undefined
  return listeners.every(canShare) && !Object.values(parameters).some(Boolean)
}

/**
 * Maps server names to certificate ids. A listener with several certificates presents the one that lists the SNI name,
 * or else the first. `moreCertificates` has the alternatives with other key types, such as ECDSA in addition to RSA.
 */
function certificatesByName(
  listeners: readonly ResolvedListener[],
  resources: PortResourceCollector,
): Pick<GatewayPort, 'certificates' | 'moreCertificates'> {
  const hostnames = new Set(listeners.map(({ hostname }) => hostname))
  const primary = new Map<string, string>()
  const additional = new Map<string, readonly string[]>()
  for (const { hostname, certificates } of listeners) {
    const available = certificates.map(resources.addCertificate)
    // A name belongs to the most specific listener that covers it.
    const belongsToListener = (name: string): boolean =>
      coveringHostnames(name).find((covering) => hostnames.has(covering)) === hostname
    // With several certificates, each DNS name that they list (in `facts`, their parsed fields) needs its own entry.
    const listedDnsNames =
      available.length < 2 ? [] : available.flatMap(({ facts }) => facts.dnsNames.filter(belongsToListener))
    for (const name of new Set([hostname, ...listedDnsNames])) {
      const [id, ...others] = chooseCertificateIds(name, available)
      if (id !== undefined) primary.set(name, id)
      if (others.length > 0) additional.set(name, others)
    }
  }
  return {
    certificates: Object.fromEntries(primary),
    ...(additional.size > 0 && { moreCertificates: Object.fromEntries(additional) }),
  }
}

/**
 * Returns the id of the best certificate for `name`, for each key type. If none covers the name, the candidates are
 * those with the same names as the first certificate.
 */
function chooseCertificateIds(name: string, available: readonly Certificate[]): readonly string[] {
  // A certificate that lists the name itself is better than one that covers it with a wildcard.
  const matching = [
    ...available.filter(({ facts }) => facts.dnsNames.includes(name)),
    ...available.filter(({ facts }) => coversHost(facts, name)),
  ]
  const withNamesOfFirst = available.filter(({ facts }) => deepEqual(facts.dnsNames, available[0]?.facts.dnsNames))
  const byType = groupBy(matching.length > 0 ? matching : withNamesOfFirst, ({ facts }) => facts.publicKeyAlgorithm)
  return [...byType.values()].flatMap(([best]) => best?.id ?? [])
}
