// Derives the sample queries of `kubewire dns compare` from the records of a cluster zone, such as `cluster.local.`.

import { type DnsRecord, type ListedZone, rrType } from '@kubewire/dns-core'
import { printRef } from '@kubewire/kube-model'
import { nonexistentLabel, reverseNameOf, type SampleQuery } from './sample-query.ts'

export function zoneQueries({ zone, records }: ListedZone): readonly SampleQuery[] {
  const fixedQueries = [
    { name: zone, type: rrType.SOA, isClusterRecord: true },
    { name: `dns-version.${zone}`, type: rrType.TXT, isClusterRecord: false },
    { name: `${nonexistentLabel}.${nonexistentLabel}.svc.${zone}`, type: rrType.A, isClusterRecord: false },
  ]
  return [...fixedQueries, ...records.flatMap((record) => recordQueries(record, zone))]
}

/**
 * Returns the query for a Service's record, and queries for related names and types, most of which should have no
 * answer.
 */
function recordQueries({ name, type, data }: DnsRecord, zone: string): readonly SampleQuery[] {
  // Read the labels from the right: `[HOST.]SERVICE.NAMESPACE.svc`.
  const [kind, namespace, serviceName, ...extraLabels] = name
    .slice(0, -zone.length - 1)
    .split('.')
    .reverse()
  if (kind !== 'svc' || namespace === undefined || serviceName === undefined) return []
  const service = printRef({ kind: 'Service', namespace, name: serviceName })
  const relatedQuery = (relatedName: string, relatedType: number): SampleQuery => ({
    name: relatedName,
    type: relatedType,
    service,
    isClusterRecord: false,
  })
  const reverseName = 'address' in data ? reverseNameOf(data.address) : undefined
  const namespaceDomain = `${namespace}.svc.${zone}`
  const isServiceAddress = reverseName !== undefined && extraLabels.length === 0
  const otherFamilyType = type === rrType.A ? rrType.AAAA : rrType.A
  return [
    { name, type, service, isClusterRecord: true },
    ...(reverseName === undefined ? [] : [relatedQuery(reverseName, rrType.PTR)]),
    ...(isServiceAddress
      ? [relatedQuery(name, otherFamilyType), relatedQuery(`_${nonexistentLabel}._tcp.${name}`, rrType.SRV)]
      : []),
    // The namespace's own name, in upper case because DNS names are case-insensitive.
    relatedQuery(namespaceDomain.toUpperCase(), rrType.A),
    relatedQuery(`${nonexistentLabel}.${namespaceDomain}`, rrType.A),
    // An external name after a Pod's resolver has appended a search domain.
    relatedQuery(`${nonexistentLabel}.example.org.${namespaceDomain}`, rrType.A),
    relatedQuery(`192-0-2-1.${namespace}.pod.${zone}`, rrType.A),
  ]
}
