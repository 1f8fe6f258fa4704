// What curl, bash, nc, openssl, getent and the Node script print, as values. A response body is matched, never kept.

import { type Ip, ipOf, parseIp } from '@kubewire/kube-model'

/** What became of one connection. */
export interface Reply {
  /** `open`: connected, and nothing was sent. `silent` and `closed`: connected, but there was no HTTP response. */
  readonly outcome: 'unresolved' | 'refused' | 'unreachable' | 'dropped' | 'open' | 'silent' | 'closed' | 'answered'
  readonly status?: number
  readonly location?: string
  /** The size of the status line and the headers, as far as they were read. */
  readonly headerBytes?: number
  /** What the peer revealed about its protocol. `mutual` is TLS with a client certificate. */
  readonly speaks?: 'tls' | 'plain' | 'h2' | 'mutual'
  /** Why the default trust store does not accept the certificate. */
  readonly certificate?: string
  /** The response says that the Host header is not allowed. */
  readonly rejectsHost?: boolean
}

/** What a client knows about a name. */
export interface Lookup {
  /** Absent if it has no tool for that. */
  readonly outcome?: 'found' | 'missing' | 'silent'
  readonly addresses: readonly string[]
  readonly nameservers: readonly string[]
  readonly search: readonly string[]
  /** The entries of NO_PROXY, if the container has a proxy. */
  readonly unproxied?: readonly string[]
}

/** A listening socket. */
export interface Socket {
  readonly protocol: string
  readonly ip: Ip
  readonly port: number
}

/** The output of one check of the shell script. */
export function outputOf(stdout: string, index: number): string {
  const lines = stdout.split('\n').filter((line) => line.startsWith(`${index} `))
  return lines.map((line) => line.slice(`${index} `.length)).join('\n')
}

const connected = /^(?:\* )?(?:Connected|Established connection)|^Ncat: Connected|^SSL_connect:|succeeded!$|\) open$/m
const timedOut = /timed out|Timeout was reached|Ncat: TIMEOUT|ETIMEDOUT/
const failures = [
  [
    'unresolved',
    /not resolve|Resolving timed out|bad address|not known|name resolution|No address associated|host lookup failed|ENOTFOUND|EAI_AGAIN/,
  ],
  ['refused', /Connection refused|ECONNREFUSED/],
  ['unreachable', /No route to host|is unreachable|not permitted|Permission denied|E(?:HOST|NET)UNREACH|EPERM|EACCES/],
  ['dropped', timedOut],
  ['unreachable', /^curl: \(7\)|^nc: can't connect|: connect: /m],
] as const
const protocols = [
  ['mutual', /alert certificate required|alert bad certificate|No required SSL certificate/],
  ['plain', /wrong version number|packet length too long|unknown protocol/],
  ['h2', /^HTTP\/2 frame$/m],
  [
    'tls',
    /^TLS (?:alert|established)|alert (?:handshake|protocol|internal|no application|unrecognized)|unrecognized name/m,
  ],
] as const
/** The 400 of nginx, Go, Tomcat and Apache. */
const plainToTls =
  /plain HTTP request was sent to HTTPS|HTTP request to an HTTPS server|requires TLS|plain HTTP to an SSL/
/** webpack, Django, Rails, Vite, ASP.NET and Starlette. */
const badHost = /Invalid Host header|DisallowedHost|Blocked hosts?:|host .* is not allowed|Invalid Hostname/i

/** `undefined` if the output shows neither a connection nor a known error. */
export function parseReply(output: string, kind: string): Reply | undefined {
  const text = output.replaceAll('\r', '')
  const response = /^(?:< )?HTTP\/[\d.]+ ([2-5]\d\d)\b/m.exec(text)
  const before = text.slice(0, response?.index)
  const certificate = certificateFault(before)
  if (response !== null) {
    const status = Number(response[1])
    const rest = text.slice(response.index)
    const [head = ''] = rest.split(/\n<? ?\n/)
    const location = /^(?:< )?location: *(\S+)/im.exec(head)?.[1]
    const speaks = status !== 400 ? undefined : plainToTls.test(rest) ? 'tls' : protocols[0][1].test(rest) && 'mutual'
    return {
      outcome: 'answered',
      status,
      headerBytes: bytesOfHead(head),
      ...(location && status >= 300 && status < 400 && { location }),
      ...(speaks && { speaks }),
      ...(certificate && { certificate }),
      ...(status >= 400 && badHost.test(rest) && { rejectsHost: true }),
    }
  }
  // The small nc of BusyBox says nothing on success, and begins each error with its name.
  const isQuiet = /^errors only$/m.test(text) && /^(?:exit \d+|timed out)$/m.test(text) && !/^nc: /m.test(text)
  if (!isQuiet && !connected.test(text)) {
    const [outcome] = failures.find(([, pattern]) => pattern.test(text)) ?? []
    return outcome && { outcome }
  }
  if (kind === 'tcp' || lacksTool(text)) return { outcome: 'open' }
  const [speaks] = protocols.find(([, pattern]) => pattern.test(text)) ?? []
  return { outcome: timedOut.test(text) ? 'silent' : 'closed', ...(speaks && { speaks }) }
}

/** Whether the container has no program for a check. */
export function lacksTool(output: string): boolean {
  return /^no tool(?:\n|$)/.test(output)
}

/** curl marks the response with `< `, among lines of its own. Each line, and the empty last one, ends in CRLF. */
function bytesOfHead(head: string): number {
  const mark = head.startsWith('< ') ? '< ' : ''
  const sizes = head.split(/\n(?!cut \d+$)/m).map((entry) => {
    const [line = '', cut] = entry.split('\ncut ')
    // What was cut includes the CR.
    return line.startsWith(mark) ? line.length - mark.length + (cut ? Number(cut) + 1 : 2) : 0
  })
  return sizes.reduce((sum, size) => sum + size, 2)
}

function certificateFault(text: string): string | undefined {
  const faults = [...text.matchAll(/^(?:curl: \((?:51|60|77)\) |verify error:num=\d+:)(.*)/gm)].map(([, why]) => why)
  if (faults.length > 0 && text.includes('Fake Certificate')) return "it is the controller's default certificate"
  return faults.find((why) => /mismatch|expired/.test(why ?? '')) ?? faults[0]
}

/** resolv.conf, followed by the output of `getent ahosts`. */
export function parseLookup(text: string): Lookup {
  const all = (pattern: RegExp): readonly string[] => [...text.matchAll(pattern)].map(([, word = '']) => word)
  const addresses = [...new Set(all(/^(\S+)\s+STREAM/gm).flatMap((word) => parseIp(word)?.text ?? []))]
  const outcome =
    addresses.length > 0 ? 'found' : /^exit 2$/m.test(text) ? 'missing' : /^timed out$/m.test(text) && 'silent'
  const [unproxied] = all(/^proxy except (.*)/gm)
  return {
    ...(outcome && { outcome }),
    addresses,
    nameservers: all(/^nameserver\s+(\S+)/gm),
    search:
      all(/^search\s+(.*\S)/gm)
        .at(-1)
        ?.split(/\s+/) ?? [],
    ...(unproxied !== undefined && { unproxied: unproxied.split(/[\s,]+/).filter(Boolean) }),
  }
}

/** Lines of /proc/net/tcp and its siblings, each after its file name; `undefined` if the TCP table was not read. */
export function parseSockets(text: string): readonly Socket[] | undefined {
  if (!/^\/proc\/net\/tcp:.*local_address/m.test(text)) return undefined
  const rows = text.matchAll(
    /^\/proc\/net\/(tcp|udp)6?: *\d+: ([\dA-F]{8}|[\dA-F]{32}):([\dA-F]{4}) 0+:0000 (0[A7]) /gm,
  )
  return [...rows]
    .filter(([, protocol, , , state]) => state === (protocol === 'tcp' ? '0A' : '07'))
    .map(([, protocol = '', words = '', port = '']) => {
      // Each 32-bit word is printed in the byte order of the machine, here taken to be little-endian.
      const value = BigInt(`0x${words.replaceAll(/(..)(..)(..)(..)/g, '$4$3$2$1')}`)
      const isIpv4 = words.length === 8 || value >> 32n === 0xffffn
      const ip = isIpv4 ? ipOf(4, value & 0xffff_ffffn) : ipOf(6, value)
      return { protocol: protocol.toUpperCase(), ip, port: Number.parseInt(port, 16) }
    })
}

/** Whether the peer accepted the connection. */
export function isConnected(reply: Reply | undefined): boolean {
  return reply !== undefined && ['open', 'silent', 'closed', 'answered'].includes(reply.outcome)
}

/** Whether nothing was seen to go wrong. */
export function isGood(reply: Reply | undefined): boolean {
  return reply?.outcome === 'open' || (reply?.status !== undefined && reply.status < 400)
}

const outcomes = {
  unresolved: 'finds no address',
  refused: 'is refused',
  unreachable: 'has no route, or is rejected',
  dropped: 'times out',
  open: 'connects',
  silent: 'connects, but gets no response in time',
  closed: 'connects, but gets no HTTP response',
}

/** The predicate of a sentence about a connection. */
export function printReply({ outcome, status, location }: Reply): string {
  return outcome === 'answered' ? `gets ${status}${location ? ` to ${location}` : ''}` : outcomes[outcome]
}

/** Whether an address is in 127.0.0.0/8, or is ::1. */
export function isLoopback({ family, value }: Ip): boolean {
  return family === 4 ? value >> 24n === 127n : value === 1n
}
