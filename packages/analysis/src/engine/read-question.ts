// Defines `Question`, the arguments of `explain`, and parses its destination (`to`) into a `ConnectionTarget`.
// resolve-clients.ts handles the source (`from`).

import { type Ip, parseIp, quoteFound } from '@kubewire/kube-model'
import { ArgumentError } from '../errors.ts'
import { parseRequestArguments } from '../layers/http-request.ts'
import { type Credential, parseCredentials } from './clients/client.ts'

/** The connection that `explain` follows. */
export interface Question {
  /** The destination: a URL, `HOST:PORT` or `svc/NAMESPACE/NAME[:PORT]`. The last two may end in `/udp` or `/sctp`. */
  readonly to: string
  /**
   * The client: `pod/NAMESPACE/NAME`, a workload such as `deploy/NAMESPACE/NAME`, `node/NAME` or an IP address.
   * Defaults to a client on the internet.
   */
  readonly from?: string
  /** The HTTP method. Defaults to `GET`. */
  readonly method?: string
  /** Request headers, each as `Name: value`. */
  readonly headers?: readonly string[]
  /**
   * The client's credentials: `['none']`, `['all']`, or any of `password`, `certificate` and `session`. `session=URL`
   * is a session that only the external authentication service at that URL (the `auth-url` annotation) accepts. If
   * omitted, a route that requires authentication gives the verdict `unknown`.
   */
  readonly credentials?: readonly string[] | undefined
  /** `HOST:PORT:ADDRESS`, like curl's `--resolve`: connects to this address instead of resolving the URL's host. */
  readonly resolve?: string
  /** The namespace for names that do not specify one. Defaults to `default`. */
  readonly namespace?: string
}

/** The parsed destination of a connection. */
export interface ConnectionTarget {
  /** The host name or IP address to connect to. For a `svc/…` destination, `[NAMESPACE/]NAME`. */
  readonly host: string
  readonly ip: Ip | undefined
  /** A port number. For a `svc/…` destination it may also be a port name, or empty. */
  readonly port: string
  readonly protocol: string | undefined
  readonly isServiceReference: boolean
  /** The Host header, if `headers` or `resolve` sets one. The simulation also uses it as the TLS server name. */
  readonly hostHeader: string | undefined
  /**
   * The host of an HTTPS URL, which `--probe` uses as the TLS server name, as curl does. An IP address is checked
   * against the certificate but not sent as SNI.
   */
  readonly serverName?: string
  readonly credentials?: readonly Credential[]
  /** The HTTP request, if the destination is a URL. */
  readonly request?: ReturnType<typeof parseRequestArguments>
}

/**
 * Parses the destination, with its headers and credentials.
 *
 * @throws ArgumentError if the destination is malformed
 */
export function parseConnectionTarget(question: Question): ConnectionTarget {
  const { to, headers = [], resolve = '', credentials } = question
  const hostHeader = headers.flatMap((line) => /^host:\s*(\S+)/i.exec(line)?.[1] ?? [])[0]
  // A JavaScript caller may pass a `to` that is not a string.
  if (typeof to === 'string' && /^https?:\/\//i.test(to)) return parseUrlTarget(question, hostHeader)
  if (credentials) throw new ArgumentError(`a question about credentials needs a URL, found ${quoteFound(to)}`)
  if (resolve !== '') throw new ArgumentError(`--resolve needs a URL, found ${quoteFound(to)}`)
  // Split off `/udp` and the like, and then try `svc/[NAMESPACE/]NAME[:PORT]` and `HOST:PORT`.
  const [, destination = '', protocol] = /^(.*?)(?:\/(tcp|udp|sctp))?$/is.exec(String(to)) ?? []
  const [, service, servicePort = ''] =
    /^(?:svc|services?)\/((?:[\w.-]+\/)?[\w.-]+)(?::([\w-]+))?$/.exec(destination) ?? []
  if (service !== undefined)
    return {
      host: service,
      ip: undefined,
      port: servicePort,
      protocol: protocol?.toUpperCase(),
      isServiceReference: true,
      hostHeader,
    }
  const [, host = '', port = ''] = /^(.+):(\d+)$/.exec(destination) ?? []
  if (Number(port) < 1 || Number(port) > 65_535) throw malformedTargetError(to)
  return {
    ...parseHost(host, to),
    port,
    protocol: protocol?.toUpperCase() ?? 'TCP',
    isServiceReference: false,
    hostHeader,
  }
}

function parseUrlTarget(
  { to, method = 'GET', headers = [], resolve = '', credentials }: Question,
  hostHeader: string | undefined,
): ConnectionTarget {
  const urlWithoutFragment = to.replace(/#.*/, '')
  const request = parseRequestArguments([method, urlWithoutFragment], headers, '')
  const urlHost = parseHost(request.host.replace(/:\d+$/, ''), to)
  const port = String(request.port ?? (request.scheme === 'https' ? 443 : 80))
  return {
    ...(resolve === '' ? urlHost : parseResolveEntry(resolve, `${urlHost.host}:${port}:`)),
    port,
    protocol: 'TCP',
    isServiceReference: false,
    hostHeader: hostHeader ?? (resolve === '' ? undefined : request.host),
    ...(request.scheme === 'https' && { serverName: urlHost.host.replace(/\.$/, '') }),
    request,
    ...(credentials && { credentials: parseCredentials(credentials) }),
  }
}

/** Parses a host name or IP address. `destination` is the complete destination, for the error message. */
function parseHost(text: string, destination: string): Pick<ConnectionTarget, 'host' | 'ip'> {
  const ip = parseIp(text.replace(/^\[(.*)\]$/, '$1'))
  // A DNS name has at most 253 characters plus a trailing dot. Digits and dots alone are a malformed IPv4 address.
  const isName = text.length <= 254 && /^(?:[\w-]{1,63}\.)*[\w-]{1,63}\.?$/.test(text) && !/^[\d.]+$/.test(text)
  if (ip === undefined && !isName) throw malformedTargetError(destination)
  return { host: ip?.text ?? text.toLowerCase(), ip }
}

/** Returns the address of a `--resolve` entry, which must start with `prefix` (`HOST:PORT:`). */
function parseResolveEntry(entry: string, prefix: string): Pick<ConnectionTarget, 'host' | 'ip'> {
  const address = entry.toLowerCase().startsWith(prefix) ? entry.slice(prefix.length) : ''
  const ip = parseIp(address.replace(/^\[(.*)\]$/, '$1'))
  if (ip === undefined) throw new ArgumentError(`expected --resolve ${prefix}ADDRESS, found ${quoteFound(entry)}`)
  return { host: ip.text, ip }
}

function malformedTargetError(to: string): ArgumentError {
  return new ArgumentError(`expected a URL, HOST:PORT or svc/NAMESPACE/NAME:PORT, found ${quoteFound(to)}`)
}
