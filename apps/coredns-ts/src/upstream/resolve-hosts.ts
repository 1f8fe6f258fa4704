// Resolves hostnames to IP addresses: those in `forward` directives when a Corefile is loaded, and those that plugins
// look up at run time. Names are treated as absolute, without a search path.

import { Resolver } from 'node:dns/promises'
import { readTextOrEmpty } from '@kubewire/daemon-kit/internal'
import { findInHostsFile } from './hosts-file.ts'

/** A hostname and the name servers to query. An empty list means /etc/hosts, and then the system's name servers. */
export interface HostToResolve {
  readonly host: string
  readonly resolvers: readonly string[]
}

const corefileTimeoutMs = 2000
/** A shorter timeout per try for plugins, because the query that a plugin is handling times out after 5 s. */
const pluginTimeoutMs = 1000
const maxPendingHosts = 256

/** Returns the addresses of each hostname, IPv4 first. A name that does not resolve gets an empty list. */
export async function resolveHosts(hosts: readonly HostToResolve[]): Promise<Map<string, readonly string[]>> {
  const addressesByHost = new Map<string, readonly string[]>()
  for (const { host, resolvers } of hosts) addressesByHost.set(host, await resolveAddresses(host, resolvers))
  return addressesByHost
}

/**
 * Returns the resolver for plugins. Concurrent calls for one name share a lookup. If the name server forwards that
 * lookup back to this server, the resulting call therefore waits for the pending lookup instead of starting an endless
 * series of new ones. While `maxPendingHosts` names are pending, further names get no addresses.
 */
export function createHostResolver(servers: readonly string[] = []): (host: string) => Promise<readonly string[]> {
  const pending = new Map<string, Promise<readonly string[]>>()
  return async (host) => {
    if (!pending.has(host) && pending.size < maxPendingHosts)
      pending.set(
        host,
        resolveAddresses(host, servers, pluginTimeoutMs).finally(() => pending.delete(host)),
      )
    return pending.get(host) ?? []
  }
}

async function resolveAddresses(
  host: string,
  servers: readonly string[],
  timeout = corefileTimeoutMs,
): Promise<string[]> {
  const listed = servers.length === 0 ? findInHostsFile(readTextOrEmpty('/etc/hosts'), host) : []
  if (listed.length > 0) return listed
  const resolver = new Resolver({ timeout, tries: 2 })
  if (servers.length > 0) resolver.setServers(servers)
  const lookupResults = await Promise.allSettled([resolver.resolve4(host), resolver.resolve6(host)])
  return lookupResults.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
}
