// Parses the result of a connection that `explain --probe` attempted, with a shell script (using curl, bash, nc or
// openssl) or a Node.js script. Response bodies are only searched for known messages, and never kept.
//
// The scripts add lines of their own to the tools' output:
// - `no tool`: the container lacks a program for the check.
// - `exit N` or `timed out`: how the program ended.
// - `cut N`: N more bytes of the previous line were dropped.

/** The result of one connection attempt. */
export interface ProbeReply {
  /**
   * Without a connection: `unresolved` (DNS failed), `refused`, `unreachable` or `dropped` (connecting timed out).
   * With one: `open` (nothing was sent), `silent` (no HTTP response in time), `closed` (it ended without an HTTP
   * response) or `answered`.
   */
  readonly outcome: 'unresolved' | 'refused' | 'unreachable' | 'dropped' | 'open' | 'silent' | 'closed' | 'answered'
  readonly status?: number
  readonly location?: string
  /** The size of the status line and headers, as far as they were read. */
  readonly headerBytes?: number
  /** The protocol that the peer turned out to speak. `mutual` is TLS that requires a client certificate. */
  readonly peerProtocol?: 'tls' | 'plain' | 'h2' | 'mutual'
  /** Why the default trust store rejects the certificate. */
  readonly certificateProblem?: string
  /** True if the response says that the Host header is not allowed. */
  readonly rejectsHost?: boolean
}

/** Extracts the output of one check. The shell script prefixes each line with the check's index. */
export function extractCheckOutput(stdout: string, index: number): string {
  const lines = stdout.split('\n').filter((line) => line.startsWith(`${index} `))
  return lines.map((line) => line.slice(`${index} `.length)).join('\n')
}

/** Matches the message with which each tool reports an established connection. */
const connectedPattern =
  /^(?:\* )?(?:Connected|Established connection)|^Ncat: Connected|^SSL_connect:|succeeded!$|\) open$/m
const timeoutPattern = /timed out|Timeout was reached|Ncat: TIMEOUT|ETIMEDOUT/
/** The error messages of all tools, by outcome. The first match wins, so the generic messages come last. */
const failurePatterns = [
  [
    'unresolved',
    /not resolve|Resolving timed out|bad address|not known|name resolution|No address associated|host lookup failed|ENOTFOUND|EAI_AGAIN/,
  ],
  ['refused', /Connection refused|ECONNREFUSED/],
  ['unreachable', /No route to host|is unreachable|not permitted|Permission denied|E(?:HOST|NET)UNREACH|EPERM|EACCES/],
  ['dropped', timeoutPattern],
  ['unreachable', /^curl: \(7\)|^nc: can't connect|: connect: /m],
] as const
const clientCertificatePattern = /alert certificate required|alert bad certificate|No required SSL certificate/

/** The messages that reveal which protocol the peer speaks; see `ProbeReply.peerProtocol`. The first match wins. */
const protocolPatterns = [
  ['mutual', clientCertificatePattern],
  ['plain', /wrong version number|packet length too long|unknown protocol/],
  ['h2', /^HTTP\/2 frame$/m],
  [
    'tls',
    /^TLS (?:alert|established)|alert (?:handshake|protocol|internal|no application|unrecognized)|unrecognized name/m,
  ],
] as const
/** Matches the 400 response that nginx, Go, Tomcat and Apache send for plain HTTP on a TLS port. */
const httpOnTlsPortPattern =
  /plain HTTP request was sent to HTTPS|HTTP request to an HTTPS server|requires TLS|plain HTTP to an SSL/
/** Matches the errors with which webpack, Django, Rails, Vite, ASP.NET and Starlette reject a Host header. */
const rejectedHostPattern =
  /Invalid Host header|DisallowedHost|Blocked hosts?:|host .* is not allowed|Invalid Hostname/i

/**
 * Parses the output of a connection check whose `kind` is `tcp`, `http` or `https`. Returns undefined if it shows
 * neither a connection nor a known error. For example, this output of curl is `answered`, with a status and location:
 *
 *     * Connected to api (10.96.0.80) port 80
 *     < HTTP/1.1 302 Found
 *     < Location: /login
 *     <
 */
export function parseReply(output: string, kind: string): ProbeReply | undefined {
  const text = output.replaceAll('\r', '')
  // Find the final status line, skipping interim 1xx responses. curl prefixes received header lines with `< `.
  const response = /^(?:< )?HTTP\/[\d.]+ ([2-5]\d\d)\b/m.exec(text)
  const beforeResponse = text.slice(0, response?.index)
  const certificateProblem = certificateError(beforeResponse)
  if (response !== null) {
    const status = Number(response[1])
    const rest = text.slice(response.index)
    // The headers end at an empty line, which curl prints as `<` or `< `.
    const [head = ''] = rest.split(/\n<? ?\n/)
    const location = /^(?:< )?location: *(\S+)/im.exec(head)?.[1]
    const peerProtocol = status === 400 ? protocolOfBadRequest(rest) : undefined
    return {
      outcome: 'answered',
      status,
      headerBytes: bytesOfHead(head),
      ...(location && status >= 300 && status < 400 && { location }),
      ...(peerProtocol && { peerProtocol }),
      ...(certificateProblem && { certificateProblem }),
      ...(status >= 400 && rejectedHostPattern.test(rest) && { rejectsHost: true }),
    }
  }
  // BusyBox's minimal `nc` prints nothing on success, and prefixes each error with `nc:`. The script prints `errors
  // only` when it uses that `nc`.
  const isSilentSuccess = /^errors only$/m.test(text) && /^(?:exit \d+|timed out)$/m.test(text) && !/^nc: /m.test(text)
  if (!isSilentSuccess && !connectedPattern.test(text)) {
    const [outcome] = failurePatterns.find(([, pattern]) => pattern.test(text)) ?? []
    return outcome && { outcome }
  }
  // The script only opens a connection for a TCP check, or if the container has no tool that can send the request.
  if (kind === 'tcp' || lacksTool(text)) return { outcome: 'open' }
  const [peerProtocol] = protocolPatterns.find(([, pattern]) => pattern.test(text)) ?? []
  if (timeoutPattern.test(text)) return { outcome: 'silent', ...(peerProtocol && { peerProtocol }) }
  return { outcome: 'closed', ...(peerProtocol && { peerProtocol }), ...(certificateProblem && { certificateProblem }) }
}

/** A 400 response may say that the port needs TLS or a client certificate. */
function protocolOfBadRequest(response: string): ProbeReply['peerProtocol'] {
  if (httpOnTlsPortPattern.test(response)) return 'tls'
  return clientCertificatePattern.test(response) ? 'mutual' : undefined
}

/** Reports whether the script found no program in the container to run a check. */
export function lacksTool(output: string): boolean {
  return /^no tool(?:\n|$)/.test(output)
}

/**
 * Computes the size of a response's status line and headers on the wire, where each line and the final empty one end in
 * CRLF. curl prefixes these lines with `< `, and mixes them with its own.
 */
function bytesOfHead(head: string): number {
  const crlfBytes = 2
  const prefix = head.startsWith('< ') ? '< ' : ''
  // Splits into lines, keeping each `cut N` with the line before it.
  const sizes = head.split(/\n(?!cut \d+$)/m).map((entry) => {
    const [line = '', cut] = entry.split('\ncut ')
    if (!line.startsWith(prefix)) return 0
    // `cut N` counts the bytes that were truncated from a long line, including its CR, so only the LF is added.
    const unseenBytes = cut ? Number(cut) + 1 : crlfBytes
    return line.length - prefix.length + unseenBytes
  })
  return sizes.reduce((sum, size) => sum + size, crlfBytes)
}

/** Returns why curl or openssl rejected the certificate. A name mismatch or expiry is preferred to other errors. */
function certificateError(text: string): string | undefined {
  // curl exits with 51 or 60 if verification fails, and 77 if it cannot read the CA certificates. `verify error` is
  // openssl's message.
  const errors = [...text.matchAll(/^(?:curl: \((?:51|60|77)\) |verify error:num=\d+:)(.*)/gm)].map(([, why]) => why)
  // The default certificate of ingress-nginx has "Fake Certificate" in its subject.
  if (errors.length > 0 && text.includes('Fake Certificate')) return "it is the controller's default certificate"
  return errors.find((why) => /mismatch|expired/.test(why ?? '')) ?? errors[0]
}

/** Reports whether the peer accepted the connection. */
export function isConnected(reply: ProbeReply | undefined): boolean {
  return reply !== undefined && ['open', 'silent', 'closed', 'answered'].includes(reply.outcome)
}

/** Reports whether a check succeeded: the connection opened, or the HTTP status is below 400. */
export function isSuccess(reply: ProbeReply | undefined): boolean {
  return reply?.outcome === 'open' || (reply?.status !== undefined && reply.status < 400)
}

const outcomePhrases = {
  unresolved: 'finds no address',
  refused: 'is refused',
  unreachable: 'has no route, or is rejected',
  dropped: 'times out',
  open: 'connects',
  silent: 'connects, but gets no response in time',
  closed: 'connects, but gets no HTTP response',
}

/** Describes a reply as a verb phrase, such as `is refused` or `gets 302 to /login`. */
export function printReply({ outcome, status, location }: ProbeReply): string {
  return outcome === 'answered' ? `gets ${status}${location ? ` to ${location}` : ''}` : outcomePhrases[outcome]
}
