// Looks up the addresses of a host name: first in /etc/hosts, then in DNS with the search list of /etc/resolv.conf. It
// uses Node's `Resolver` (c-ares) instead of getaddrinfo, so a slow lookup occupies no thread and delays no other one.

import { Resolver } from 'node:dns/promises'
import { isIP } from 'node:net'
import { readTextOrEmpty } from '@kubewire/daemon-kit/internal'
import { expandWithSearchList, parseSearchList, type SearchList } from '@kubewire/nginx-gen/internal'

/** The result of a lookup. */
export interface HostLookupResult {
  /** The addresses, sorted. Empty if none was found. */
  readonly addresses: readonly string[]
  readonly ttlSeconds: number
  /** True if no address was found and a name server failed, so the name may still exist. */
  readonly hasNameServerFailed: boolean
}

/**
 * Looks up a name and never rejects. With `isAbsoluteFirst`, the name is tried as given before the search list is
 * applied.
 */
export type HostLookup = (host: string, isAbsoluteFirst: boolean) => Promise<HostLookupResult>

/** The TTL of a result that has none from DNS: a name without addresses, or an entry of /etc/hosts. */
const fallbackTtlSeconds = 2

/** Creates a lookup function that uses the system's name servers. */
export function createHostLookup(
  search: SearchList = parseSearchList(readTextOrEmpty('/etc/resolv.conf')),
): HostLookup {
  const resolver = new Resolver({ timeout: 2000, tries: 2 })
  return async (host, isAbsoluteFirst) => {
    const hostsFileAddresses = addressesInHostsFile(readTextOrEmpty('/etc/hosts'), host.replace(/\.$/, ''))
    if (hostsFileAddresses.length > 0)
      return { addresses: hostsFileAddresses, ttlSeconds: fallbackTtlSeconds, hasNameServerFailed: false }
    let hasNameServerFailed = false
    // `expandWithSearchList` lists the names to try, in order. A name with at least `ndots` dots is tried as given
    // first.
    for (const name of expandWithSearchList(host, isAbsoluteFirst ? { ...search, ndots: 0 } : search)) {
      // COMPAT: AAAA records are used only if the name has no A records (ingress-nginx 1.15 util/dns.lua).
      for (const method of ['resolve4', 'resolve6'] as const) {
        const result = await resolver[method](name, { ttl: true }).catch((error: NodeJS.ErrnoException) => error)
        if (Array.isArray(result)) {
          if (result.length === 0) continue
          const ttlSeconds = Math.min(...result.map(({ ttl }) => ttl))
          return { addresses: result.map(({ address }) => address).sort(), ttlSeconds, hasNameServerFailed: false }
        }
        // ENODATA means that the name exists without this record type, so try the next type. Any other error moves on
        // to the next name.
        if (result.code === 'ENODATA') continue
        // A name that does not exist (ENOTFOUND) or is malformed (EBADNAME) is not a failure of the name server.
        hasNameServerFailed ||= result.code !== 'ENOTFOUND' && result.code !== 'EBADNAME'
        break
      }
    }
    return { addresses: [], ttlSeconds: fallbackTtlSeconds, hasNameServerFailed }
  }
}

/** Returns the addresses of `name` in the text of /etc/hosts: only the IPv4 ones, if it has any. */
function addressesInHostsFile(hosts: string, name: string): readonly string[] {
  const all = hosts.split('\n').flatMap((line) => {
    const [address = '', ...names] = line.replace(/#.*/, '').trim().toLowerCase().split(/\s+/)
    return names.includes(name) && isIP(address) ? [address] : []
  })
  const ipv4 = all.filter((address) => isIP(address) === 4)
  return (ipv4.length > 0 ? ipv4 : all).sort()
}
