// Which redirects a probe follows: only those that stay at the destination that the user named.

import type { Check } from './commands.ts'

/** Where a redirect leads. `away` is another host; `port`, this host on a port that was not named. */
export type Redirect =
  | { readonly kind: 'follow'; readonly check: Check }
  | { readonly kind: 'away' | 'port' | 'unmapped' }

/** `unmapped` is the same site under another scheme, for which only the client knows the address. */
export function redirectOf(check: Check, location: string): Redirect {
  const base = `${check.kind}://${check.host}${check.path}`
  if (!URL.canParse(base) || !URL.canParse(location, base)) return { kind: 'away' }
  const [from, to] = [new URL(base), new URL(location, base)]
  if (to.hostname !== from.hostname || !/^https?:$/.test(to.protocol)) return { kind: 'away' }
  const path = `${to.pathname}${to.search}`
  // A whole URL replaces the one that the user named, and so the server name.
  const followed = { ...check, path, serverName: URL.canParse(location) ? undefined : check.serverName }
  if (to.origin === from.origin) return { kind: 'follow', check: followed }
  if (to.port !== '') return { kind: 'port' }
  if (check.port !== (check.kind === 'https' ? 443 : 80)) return { kind: 'unmapped' }
  const kind = to.protocol === 'https:' ? 'https' : 'http'
  return { kind: 'follow', check: { ...followed, kind, port: kind === 'https' ? 443 : 80, host: to.host } }
}

/** Whether two checks send the same request. */
export function isSameRequest(one: Check, other: Check): boolean {
  return (
    one.kind === other.kind && one.port === other.port && one.path === other.path && one.serverName === other.serverName
  )
}
