// Resolves a name in a cluster zone, such as `cluster.local`, to its "entries": the hosts and ports of the Service, Pod
// or name server that it names. lookup.ts and follow-cname.ts build the records of the queried type from them.

import type { Name } from '../message/name.ts'
import type { Eventually } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import type { Reply } from '../message/reply.ts'
import { noPort } from './cluster-objects.ts'
import { type EntryLookupResult, type HostPortEntry, nameNotFound, nameWithoutEntries } from './entries.ts'
import { findNameServers } from './name-servers.ts'
import { findPodEntries } from './pod-records.ts'
import { parseQueryName } from './request-name.ts'
import { findServiceEntries } from './service-records.ts'
import type { ZoneIndex } from './zone-index.ts'
import { isMulticlusterZone, isNamespaceExposed, isReverseName, type ZoneOptions } from './zone-options.ts'

/** The zone of a query, and everything else that a lookup needs. */
export interface ZoneLookupContext {
  readonly index: ZoneIndex
  readonly options: ZoneOptions
  /** This DNS server's own IP addresses. They determine the zone's name servers. */
  readonly localAddresses: readonly string[]
  /** The zone that contains the query name, in lower case. */
  readonly zone: Name
  /** The same zone in the letter case of the query. */
  readonly zoneInQueryCase: Name
  /** Resolves a name outside the zone through the whole server. */
  readonly lookupOutsideZone: (query: Query) => Eventually<Reply | undefined>
  /**
   * Called with each CNAME target that is followed, whether it exists or not, so that the cache can evict the reply
   * when that name changes.
   */
  readonly onCnameTarget?: (target: Name) => void
}

/** Returns the hosts and ports of a lower-case name in the zone, regardless of the query type. */
export function findEntries(context: ZoneLookupContext, name: Name): EntryLookupResult {
  const { index, options, zone, zoneInQueryCase } = context
  if (isDefaultNameServer(context, name)) {
    const entries = findNameServers(index, options, zoneInQueryCase, context.localAddresses).map(
      ({ address }): HostPortEntry => {
        return { host: address, family: address.includes(':') ? 'AAAA' : 'A', port: noPort, target: name }
      },
    )
    return { kind: 'entries', entries }
  }
  const parsedName = parseQueryName(name, zone, {
    isMulticluster: isMulticlusterZone(options, zone),
    hasZonalNames: options.hasZonalNames,
  })
  if (parsedName.kind === 'apex') return nameWithoutEntries
  if (parsedName.kind === 'invalid' || isReverseName(name)) return nameNotFound
  if (!isNamespaceExposed(index, options, parsedName.namespace)) return nameNotFound
  switch (parsedName.kind) {
    case 'namespace':
      // The name is `NAMESPACE.svc.ZONE` or `NAMESPACE.pod.ZONE`, and `kindLabel` is that `svc` or `pod` label.
      return parsedName.kindLabel === 'pod' && options.podMode === 'disabled' ? nameNotFound : nameWithoutEntries
    case 'pod':
      return findPodEntries(index, options, parsedName, zoneInQueryCase)
    case 'service':
      return findServiceEntries(index, options, parsedName, zone, zoneInQueryCase)
  }
}

/** Reports whether the name is `ns.dns.ZONE`, the zone's default name server. */
export function isDefaultNameServer(context: ZoneLookupContext, name: Name): boolean {
  // COMPAT: the query must spell the zone in lower case, because CoreDNS's isDefaultNS is case-sensitive.
  return (
    context.zoneInQueryCase === context.zone &&
    name.startsWith('ns.dns.') &&
    name.slice('ns.dns.'.length) === context.zone
  )
}
