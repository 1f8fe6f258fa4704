// The destination policy: it stops tenants' objects from sending traffic to loopback, link-local addresses or the
// controller's own ports. It is applied to endpoints, ExternalName Services, error backends, stream targets, mirrors
// and auth URLs, always with the address and port that nginx would connect to.

import { parseIp } from '@kubewire/kube-model'
import type { ControllerOptions } from '../flags/controller-options.ts'
import { gatewayPortRange } from '../flags/gateway-options.ts'

/** The purpose of an outgoing connection. */
export type DestinationPurpose = 'endpoint' | 'mirror' | 'auth'

/** An address and port that nginx would connect to. */
export interface Destination {
  readonly address: string
  readonly port: number
  readonly purpose: DestinationPurpose
}

/** Matches loopback, unspecified and link-local addresses. Cloud metadata services are on link-local addresses. */
const localAddressPattern = /^(?:127\.|0\.|169\.254\.|::1?$|fe[89ab][0-9a-f]:)/

/** Returns why a destination is forbidden, or `undefined` if it is allowed. */
export function whyDestinationForbidden(
  { address, port, purpose }: Destination,
  options: ControllerOptions,
): string | undefined {
  // `parseIp` also rejects IPv4-mapped addresses and leading zeros, which could otherwise disguise a loopback address.
  const ip = parseIp(address)?.text
  if (ip === undefined) return `${address} is not an IP address in standard form`
  // The administrator can exempt ports with `--allow-local-ports`.
  if (options.allowedLocalPorts?.includes(String(port))) return undefined
  if (localAddressPattern.test(ip)) return `${ip} is a loopback or link-local address (see --allow-local-ports)`
  // `options.host` describes the machine of a running controller. Offline tools omit it, and so skip this check.
  const isController = options.host?.addresses.includes(ip) && isControllerPort(port, purpose, options)
  return isController ? `port ${port} of ${ip} belongs to the controller (see --allow-local-ports)` : undefined
}

/** Reports whether a port belongs to the controller or its nginx, and is forbidden for this `purpose`. */
function isControllerPort(port: number, purpose: DestinationPurpose, options: ControllerOptions): boolean {
  // Auth URLs may use the controller's HTTP and HTTPS ports, because on the host network the usual `auth-url:
  // https://$host/oauth2/auth` resolves to the node itself.
  if (port === options.httpPort || port === options.httpsPort) return purpose !== 'auth'
  if (port === options.healthzPort || port === options.host?.webhookPort) return true
  if (options.sslPassthrough && port === options.passthroughProxyPort) return true
  // With `serviceType` set, a Gateway can get its own Service, which nginx serves on ports in `gatewayPortRange`.
  const isGatewayPort = port >= gatewayPortRange.first && port <= gatewayPortRange.last
  return isGatewayPort && options.gateway?.serviceType !== undefined
}
