// Formats the error of a failed query to an upstream DNS server. The text imitates Go's net package, as CoreDNS logs
// it, because existing Corefiles match it with patterns of the `errors` plugin, such as `.* i/o timeout$`.

import type { PeerAddress } from '../message/query.ts'

/** The endpoints of a failed exchange. `local` is `undefined` if no connection was made. */
export interface FailedExchange {
  readonly network: 'udp' | 'tcp'
  readonly local: PeerAddress | undefined
  /** The upstream as `ADDRESS:PORT`. */
  readonly remote: string
}

/** Formats a timeout, such as `read udp 192.0.2.1:40000->192.0.2.53:53: i/o timeout`. */
export function timeoutText(failed: FailedExchange): string {
  return `${operationText(failed)}: i/o timeout`
}

/**
 * Formats a socket error, such as `dial tcp 192.0.2.53:53: connect: connection refused`. An error whose code is not in
 * `systemErrorTexts` keeps its own message.
 */
export function exchangeErrorText(cause: unknown, failed: FailedExchange): string {
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : ''
  const description = systemErrorTexts[code]
  if (description === undefined) return cause instanceof Error ? cause.message : String(cause)
  return `${operationText(failed)}: ${failed.local === undefined ? 'connect' : 'read'}: ${description}`
}

/** Formats `ADDRESS:PORT`, with an IPv6 address in brackets. */
function hostPort({ address, port }: PeerAddress): string {
  return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`
}

function operationText({ network, local, remote }: FailedExchange): string {
  return local === undefined ? `dial ${network} ${remote}` : `read ${network} ${hostPort(local)}->${remote}`
}

/** Go's text for each of these Node.js error codes. */
const systemErrorTexts: { readonly [code: string]: string } = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset by peer',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network is unreachable',
  EACCES: 'permission denied',
}
