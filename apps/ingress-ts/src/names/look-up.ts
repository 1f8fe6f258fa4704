// Looks up the addresses of a host name: first in /etc/hosts, then in DNS with the search list of /etc/resolv.conf. It
// uses Node's `Resolver` (c-ares) instead of getaddrinfo, so a slow lookup occupies no thread and delays no other one.

import type { RecordWithTtl } from 'node:dns'
import { Resolver } from 'node:dns/promises'
import { isIP } from 'node:net'
import { type Clock, type Log, systemClock } from '@kubewire/daemon-kit'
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
 * Looks up a name and never rejects. With `isAbsoluteFirst`, which is for auth hosts, the name is tried as given before
 * the search list is applied, and a failure of the name server ends the lookup.
 */
export type HostLookup = (host: string, isAbsoluteFirst: boolean) => Promise<HostLookupResult>

/** The TTL of a result that has none from DNS: a name without addresses, or an entry of /etc/hosts. */
const fallbackTtlSeconds = 2
const warningIntervalMs = 60_000

/** Creates a lookup function that uses the system's name servers. */
export function createHostLookup(
  log: Pick<Log, 'warn'>,
  search: SearchList = parseSearchList(readTextOrEmpty('/etc/resolv.conf')),
  clock: Clock = systemClock,
): HostLookup {
  let nextWarningMs = 0
  const warnOfAuthHost = (host: string, error: Error): void => {
    if (clock.nowMs() < nextWarningMs) return
    nextWarningMs = clock.nowMs() + warningIntervalMs
    log.warn(
      'the name server failed for an auth host, so requests use its last known address or get 500; in a cluster without upstream DNS, write its full name, such as NAME.NAMESPACE.svc.cluster.local',
      { host, error: error.message },
    )
  }
  return async (host, isAbsoluteFirst) => {
    const hostsFileAddresses = addressesInHostsFile(readTextOrEmpty('/etc/hosts'), host.replace(/\.$/, ''))
    if (hostsFileAddresses.length > 0)
      return { addresses: hostsFileAddresses, ttlSeconds: fallbackTtlSeconds, hasNameServerFailed: false }
    let hasNameServerFailed = false
    // `expandWithSearchList` lists the names to try, in order. A name with at least `ndots` dots is tried as given
    // first.
    for (const name of expandWithSearchList(host, isAbsoluteFirst ? { ...search, ndots: 0 } : search)) {
      const records = await queryAddresses(name)
      if (records instanceof Error) {
        hasNameServerFailed = true
        if (!isAbsoluteFirst) continue
        // This name may exist, and a later one may belong to a server that admits everyone.
        warnOfAuthHost(host, records)
        break
      }
      if (records.length === 0) continue
      const ttlSeconds = Math.min(...records.map(({ ttl }) => ttl))
      return { addresses: records.map(({ address }) => address).sort(), ttlSeconds, hasNameServerFailed: false }
    }
    return { addresses: [], ttlSeconds: fallbackTtlSeconds, hasNameServerFailed }
  }
}

/** Returns the address records of an absolute name, if any, or the error of a name server that failed. */
async function queryAddresses(name: string): Promise<readonly RecordWithTtl[] | Error> {
  // COMPAT: AAAA records are used only if the name has no A records (ingress-nginx 1.15 util/dns.lua).
  for (const method of ['resolve4', 'resolve6'] as const) {
    // A resolver that has had a few quick answers shortens its timeout, so each query gets its own.
    const resolver = new Resolver({ timeout: 2000, tries: 2 })
    const result = await resolver[method](name, { ttl: true }).catch((error: NodeJS.ErrnoException) => error)
    // ENODATA means that the name exists without this record type.
    if (Array.isArray(result) ? result.length === 0 : result.code === 'ENODATA') continue
    // A name that does not exist (ENOTFOUND) or is malformed (EBADNAME) is not a failure of the name server.
    return Array.isArray(result) || (result.code !== 'ENOTFOUND' && result.code !== 'EBADNAME') ? result : []
  }
  return []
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
