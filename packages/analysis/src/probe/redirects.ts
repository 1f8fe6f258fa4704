// `kubewire explain --probe` sends real requests to the destination that the user named. This file decides which HTTP
// redirects it follows: only those that stay at that destination. A `ProbeCheck` describes one request. Its `kind` is
// the scheme, and `port` is the port to connect to.

import type { ProbeCheck } from './commands.ts'

/**
 * The kind of a redirect. The probe follows only the first:
 * - `follow`: stays at the destination, and `check` is the next request.
 * - `away`: leads to another host, or is not a valid HTTP or HTTPS URL.
 * - `port`: leads to another explicit port of this host.
 * - `unmapped`: leads from a non-default port to a default one, as from `http://host:30080` to `https://host`. It is
 *   not known which port to connect to.
 */
export type ProbeRedirect =
  { readonly kind: 'follow'; readonly check: ProbeCheck } | { readonly kind: 'away' | 'port' | 'unmapped' }

/** Classifies the `Location` of a response to `check`. */
export function classifyRedirect(check: ProbeCheck, location: string): ProbeRedirect {
  const base = `${check.kind}://${check.hostHeader}${check.path}`
  if (!URL.canParse(base) || !URL.canParse(location, base)) return { kind: 'away' }
  const [from, to] = [new URL(base), new URL(location, base)]
  if (to.hostname !== from.hostname || !/^https?:$/.test(to.protocol)) return { kind: 'away' }
  const path = `${to.pathname}${to.search}`
  // `tlsServerName` is a TLS server name that differs from the Host header. A relative redirect keeps it. An absolute
  // one names the host itself, so it is dropped.
  const followed = { ...check, path, tlsServerName: URL.canParse(location) ? undefined : check.tlsServerName }
  if (to.origin === from.origin) return { kind: 'follow', check: followed }
  if (to.port !== '') return { kind: 'port' }
  // `to` uses a default port, which is known to be reachable only if the current request used a default port too.
  if (check.port !== (check.kind === 'https' ? 443 : 80)) return { kind: 'unmapped' }
  const kind = to.protocol === 'https:' ? 'https' : 'http'
  const next = { ...followed, kind, port: kind === 'https' ? 443 : 80, hostHeader: to.host } as const
  // Anyone on the network can read a request after HTTPS is left, and choose where its redirect leads.
  const dropsHeaders = check.sendsHeaders !== undefined && check.kind === 'https' && kind === 'http'
  return { kind: 'follow', check: dropsHeaders ? { ...next, sendsHeaders: 'never' } : next }
}

/** Reports whether two checks of the same host send the same request, which indicates a redirect loop. */
export function isSameRequest(a: ProbeCheck, b: ProbeCheck): boolean {
  return a.kind === b.kind && a.port === b.port && a.path === b.path && a.tlsServerName === b.tlsServerName
}
