// Parses the upstream addresses of `forward FROM TO...`, for forward.ts and forward-config.ts. A TO argument is a file
// in resolv.conf format, or has the form `[SCHEME://]HOST[:PORT][%SERVER_NAME]`, such as
// `tls://192.0.2.53:853%dns.example`. HOST is an IP address or a host name, and SERVER_NAME is the name to verify in
// the upstream's TLS certificate.

import type { Upstream } from '../../chain/ports.ts'
import { parseGoIp } from '../../kube/go-ip.ts'

const defaultPorts = { dns: 53, tls: 853, https: 443 }

/**
 * Parses a TO argument that is an IP address with an optional scheme and port. Returns `undefined` for anything else,
 * such as a file or a host name.
 */
export function parseUpstream(text: string): Upstream | undefined {
  // A TLS server name follows a `%`, before the port and any closing bracket. Move it to the end, so that the address
  // and port can be parsed together: `[::1%dns.example]:853` becomes `[::1]:853%dns.example`.
  const reordered = text.replace(/%([^%:\]]+)(\]?(?::[0-9]+)?)$/, '$2%$1')
  // `[SCHEME://]HOST[:PORT][%SERVER_NAME]`
  const [, scheme = 'dns', hostAndPort = '', serverName] =
    /^(?:([a-z0-9]+):\/\/)?(.*?)(?:%([^%]+))?$/s.exec(reordered) ?? []
  if (scheme !== 'dns' && scheme !== 'tls' && scheme !== 'https') return undefined
  const { host, portText } = splitHostAndPort(hostAndPort)
  const address = parseGoIp(host)
  if (address === undefined) return undefined
  const port = portText === undefined ? defaultPorts[scheme] : Number(portText)
  return { transport: scheme, address, port, ...(serverName === undefined ? {} : { serverName }) }
}

/** Splits `[IPV6]:PORT` or `IPV4:PORT`. The port is optional, and an IPv6 address without brackets cannot have one. */
function splitHostAndPort(text: string): { host: string; portText: string | undefined } {
  const match = /^\[([0-9a-fA-F:.]+)\](?::([0-9]+))?$/.exec(text) ?? /^([0-9.]+)(?::([0-9]+))?$/.exec(text)
  return { host: match?.[1] ?? text, portText: match?.[2] }
}

/** Returns the host name in a TO argument, or `undefined` for an IP address or other text, such as an absolute path. */
export function upstreamHostNameOf(to: string): string | undefined {
  const host = /^(?:[a-z0-9]+:\/\/)?([A-Za-z0-9_.-]+)(?::[0-9]+)?(?:%[^%]+)?$/.exec(to)?.[1]
  return host === undefined || parseUpstream(to) !== undefined ? undefined : host
}

/**
 * Returns the upstream for a TO argument whose `host` resolved to `address`. For TLS and HTTPS, `serverName` is the
 * name to verify in the certificate, unless the argument has its own `%SERVER_NAME`.
 */
export function buildResolvedUpstream(
  to: string,
  host: string,
  address: string,
  serverName: string,
): Upstream | undefined {
  const literal = address.includes(':') ? `[${address}]` : address
  const upstream = parseUpstream(to.replace(host, literal))
  return upstream === undefined || upstream.transport === 'dns' ? upstream : { serverName, ...upstream }
}
