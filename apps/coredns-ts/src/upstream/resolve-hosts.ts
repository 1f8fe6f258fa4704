// Host names → addresses, for forward directives and for plugins. Names are absolute, no search path.

import { Resolver } from 'node:dns/promises'

/** A name and the servers to ask; none are the system's. */
export interface HostToResolve {
  readonly host: string
  readonly resolvers: readonly string[]
}

const timeoutMs = 2000
/** For a plugin, whose query ends after 5 s. */
const pluginTimeoutMs = 1000
const maxPendingHosts = 256

/** Addresses by name, IPv4 first; a name that does not resolve has none. */
export async function resolveHosts(hosts: readonly HostToResolve[]): Promise<Map<string, readonly string[]>> {
  const found = new Map<string, readonly string[]>()
  for (const { host, resolvers } of hosts) found.set(host, await addressesOf(host, resolvers))
  return found
}

/** Concurrent calls for a name share one lookup, which also ends a loop through a name server that forwards to this one. */
export function createHostResolver(servers: readonly string[] = []): (host: string) => Promise<readonly string[]> {
  const pending = new Map<string, Promise<readonly string[]>>()
  return async (host) => {
    if (!pending.has(host) && pending.size < maxPendingHosts)
      pending.set(
        host,
        addressesOf(host, servers, pluginTimeoutMs).finally(() => pending.delete(host)),
      )
    return pending.get(host) ?? []
  }
}

async function addressesOf(host: string, servers: readonly string[], timeout = timeoutMs): Promise<string[]> {
  const resolver = new Resolver({ timeout, tries: 2 })
  if (servers.length > 0) resolver.setServers(servers)
  const both = await Promise.allSettled([resolver.resolve4(host), resolver.resolve6(host)])
  return both.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
}
