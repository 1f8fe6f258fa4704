// Builds the HTTP and HTTPS ports of Gateways for the model from which nginx.conf is rendered.
//
// The listeners on one port form a group, whose name (`socket`) is a string such as `shop/edge:443`. `localPort` is the
// port on which nginx listens for that group. It is `undefined` if the Gateway has no Service of its own, and instead
// shares the address on which the controller serves Ingresses.

import type { ConfigMap, Secret } from '@kubewire/kube-model'
import {
  frontendValidation,
  type Gateway,
  type ResolvedGateway,
  type ResolvedListener,
} from '@kubewire/kube-model/gateway'
import { isStreamListener } from '@kubewire/kube-model/internal/gateway'
import { defaultSettings } from '../config-map/parse.ts'
import type { Settings } from '../config-map/registry.ts'
import type { GatewayOptions } from '../flags/gateway-options.ts'
import type { GatewayParameters, GatewayPolicy, GatewayPort } from '../model/gateway.ts'
import type { Certificate } from '../model/tls.ts'
import type { ReadContext } from './drafts.ts'
import { certificatesByName } from './gateway-certificates.ts'
import { readParametersOrEmpty } from './gateway-parameters.ts'
import { assignSocketPorts, isOffline, passthroughSocket } from './gateway-sockets.ts'

/** Adds the certificates and files that a port needs to the model. */
export interface PortResourceCollector {
  addCertificate(secret: Secret): Certificate
  /** Returns the name of the added file. */
  addCaFile(bundles: readonly ConfigMap[]): string
  /** Returns the name of the added file, which contains a certificate and its key. */
  addKeyPairFile(secret: Secret): string
  /** Returns the settings that the Gateway's `parametersRef` applies to all its routes. */
  addPolicy(gateway: Gateway): GatewayPolicy | undefined
}

/** Builds the model's HTTP and HTTPS ports for all Gateways. */
export function buildGatewayHttpPorts(
  gateways: readonly ResolvedGateway[],
  { snapshot, settings }: Pick<ReadContext, 'snapshot' | 'settings'>,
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
      const seemsShared = isAssumedShared(options, gateway, parameters)
      const hasOwnAddress = localPort !== undefined && !seemsShared
      return {
        gateway: gateway.ref,
        port: object.port,
        scheme: object.protocol === 'HTTPS' ? 'https' : 'http',
        localPort,
        socket,
        listeners,
        ...certificatesByName(listeners, resources.addCertificate),
        clientValidation: clientValidation && {
          caFile: resources.addCaFile(clientValidation.caBundles),
          isOptional: clientValidation.isOptional,
        },
        clientPairFile: gateway.clientCertificate && resources.addKeyPairFile(gateway.clientCertificate),
        parameters,
        policy: resources.addPolicy(gateway.object),
        ...(socketsWithLocalPort.has(passthroughSocket(socket)) && { isBehindPassthrough: true }),
        ...(seemsShared && { isAssumedShared: true }),
        ...(hasOwnAddress && trustsEveryPeer(parameters, settings) && { checksPeer: true }),
      }
    })
}

/** Reports whether a Gateway takes the client's address from a header, although no setting names a proxy. */
function trustsEveryPeer({ trustedProxies }: GatewayParameters, settings: Settings): boolean {
  const readsHeader = settings['use-forwarded-headers'] || settings['enable-real-ip']
  // Compared by identity, because an explicit `0.0.0.0/0` is the administrator's choice.
  const hasDefaultProxies = settings['proxy-real-ip-cidr'] === defaultSettings['proxy-real-ip-cidr']
  return readsHeader && hasDefaultProxies && trustedProxies === undefined && !settings['use-proxy-protocol']
}

/**
 * Offline tools, such as `kubewire explain`, give every Gateway its own port by default. Reports whether this Gateway
 * could share the address of the Ingresses in a real cluster, in which case it treats forwarded headers as Ingresses
 * do. That is assumed if the options say nothing about sharing, and nothing in the Gateway needs its own Service.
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
