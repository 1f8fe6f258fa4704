// Resolves names to the external addresses of Services, and builds their records, for the k8s_external plugin (CoreDNS
// plugin/kubernetes/external.go). COMPAT marks behaviour that exists only to match CoreDNS.
//
// A name is first resolved to "entries", one for each host and port. The records of the queried type are then built
// from those. A host is an IP address or a load balancer's host name: `recordFamily` returns `A`, `AAAA` or `name`.

import { absoluteName, joinName, labelsOf, type Name } from '../message/name.ts'
import { addressRecord, type DnsRecord, nameRecord, srvRecord } from '../message/record.ts'
import { rrType } from '../message/record-types.ts'
import { type ClusterPort, type ClusterService, noPort } from './cluster-objects.ts'
import { endpointName } from './endpoint-name.ts'
import { recordFamily } from './go-ip.ts'
import type { ZoneIndex } from './zone-index.ts'
import { isExposed, type ZoneOptions } from './zone-options.ts'

/** One host and port that an external name resolves to. */
export interface ExternalEntry {
  /** An IP address, or the host name of a load balancer. */
  readonly host: string
  readonly port: number
  /** The target of the SRV record if `host` is an IP address. */
  readonly target: Name
}

/** An entry for a Service's endpoint. `label` is the endpoint's name in lower case. */
type EndpointEntry = ExternalEntry & { readonly label: string; readonly servicePort: ClusterPort }

/** The data and settings that a lookup uses. */
export interface ExternalSource {
  /** The cluster's namespaces, Services and EndpointSlices. */
  readonly index: ZoneIndex
  /** The settings of the kubernetes plugin in the same server block. */
  readonly options: ZoneOptions
  /** Whether k8s_external has the `headless` option. */
  readonly hasHeadless: boolean
  /** The TTL of address records. COMPAT: other records use the TTL of the kubernetes plugin. */
  readonly ttlSeconds: number
}

/**
 * Looks up a name of the form `[ENDPOINT.|_PORT._PROTO.]SERVICE.NAMESPACE.ZONE`. Returns `undefined` if it does not
 * exist, and an empty list for `NAMESPACE.ZONE`, which exists but has no records.
 */
export function externalEntries(source: ExternalSource, name: Name, zone: Name): readonly ExternalEntry[] | undefined {
  const { index, options } = source
  const labels = labelsOf(name.slice(0, name.length - zone.length))
  const [namespace = '', serviceName, ...prefixLabels] = labels.toReversed()
  // A namespace is exposed if it exists and the kubernetes plugin is configured to serve it.
  if (!isExposed(index, options, namespace)) return undefined
  if (serviceName === undefined) return []
  const service = index.service(namespace, serviceName)
  if (service === undefined || prefixLabels.length > 2) return undefined
  // An empty string means that the name does not specify that part, so any value matches.
  const { endpoint = '', protocol = '', port = '' } = parsePrefix(prefixLabels)
  const matchesPort = (candidate: ClusterPort): boolean =>
    (port === '' || port === candidate.name.toLowerCase()) &&
    (protocol === '' || protocol === candidate.protocol.toLowerCase())
  // With the `headless` option, a Service without external addresses resolves to its endpoints, if it is headless or
  // the name selects an endpoint.
  const usesEndpoints =
    source.hasHeadless && service.externalAddresses.length === 0 && (service.kind === 'headless' || endpoint !== '')
  const entries = usesEndpoints
    ? endpointEntries(source, service, zone, matchesPort).filter(({ label }) => endpoint === '' || label === endpoint)
    : addressEntries(service, zone).filter(({ servicePort }) => matchesPort(servicePort))
  return entries.length === 0 ? undefined : entries
}

/**
 * Parses the labels before a Service name, given from right to left. One label is an endpoint, as in `['web-0']`. Two
 * are a protocol and a port, as in `['_tcp', '_http']`. A leading underscore is optional on every label.
 */
function parsePrefix(labels: readonly string[]): { endpoint?: string; protocol?: string; port?: string } {
  const [first = '', second] = labels.map((label) => label.replace(/^_/, ''))
  return second === undefined ? { endpoint: first } : { protocol: first, port: second }
}

/** Returns an entry for each combination of a Service's external addresses and ports. */
export function addressEntries(
  service: ClusterService,
  zone: Name,
): readonly (ExternalEntry & { readonly servicePort: ClusterPort })[] {
  const target = joinName(`${service.name}.${service.namespace}`, zone)
  return service.externalAddresses.flatMap((host) =>
    service.ports.map((servicePort) => ({ host, port: servicePort.port, target, servicePort })),
  )
}

/** Returns an entry for each ready endpoint of a Service and each port that `matchesPort` accepts. */
export function endpointEntries(
  { index, options }: ExternalSource,
  service: ClusterService,
  zone: Name,
  matchesPort: (port: ClusterPort) => boolean,
): readonly EndpointEntry[] {
  const serviceFqdn = joinName(`${service.name}.${service.namespace}`, zone)
  const entries: EndpointEntry[] = []
  for (const slice of index.slices(service.namespace, service.name)) {
    const ports = slice.ports.filter(matchesPort)
    for (const endpoint of slice.addresses) {
      const name = endpointName(endpoint, options.usesPodNames)
      const target = `${name}.${serviceFqdn}`
      for (const servicePort of ports) {
        entries.push({ host: endpoint.address, port: servicePort.port, target, label: name.toLowerCase(), servicePort })
      }
    }
  }
  return entries
}

/** Returns the A or AAAA records of the entries, without duplicates. */
export function externalAddresses(
  source: ExternalSource,
  entries: readonly ExternalEntry[],
  owner: Name,
  family: 'A' | 'AAAA',
): readonly DnsRecord[] {
  const hosts = new Set(entries.map((entry) => entry.host).filter((host) => recordFamily(host) === family))
  return [...hosts].map((host) => addressRecord(owner, source.ttlSeconds, host))
}

/**
 * Returns a CNAME for each entry with a host name. COMPAT: as in CoreDNS, the CNAME is repeated for each port, and is
 * returned even alongside addresses and other CNAMEs.
 */
export function externalAliases(
  { options }: ExternalSource,
  entries: readonly ExternalEntry[],
  owner: Name,
): readonly DnsRecord[] {
  const hostNameEntries = entries.filter(({ host }) => recordFamily(host) === 'name')
  return hostNameEntries.map(({ host }) => nameRecord(owner, rrType.CNAME, options.ttlSeconds, absoluteName(host)))
}

/**
 * Returns the SRV records of the entries without duplicates (`answer`), and the address records of their targets
 * (`additional`). `hosts` lists the targets that are load balancer host names, which the caller must still resolve.
 */
export function externalSrvRecords(
  source: ExternalSource,
  entries: readonly ExternalEntry[],
  owner: Name,
): {
  readonly answer: readonly DnsRecord[]
  readonly additional: readonly DnsRecord[]
  readonly hosts: readonly Name[]
} {
  // Each entry gets an equal share of a total weight of 100, but at least 1.
  const weight = Math.max(1, Math.floor(100 / entries.length))
  const answer = new Map<string, DnsRecord>()
  const glue = new Map<string, DnsRecord>()
  const hosts = new Set<Name>()
  for (const { host, port, target } of entries) {
    // A Service that declares no ports has a placeholder port, which gets no SRV record.
    if (port === noPort) continue
    const isName = recordFamily(host) === 'name'
    const srvTarget = isName ? absoluteName(host) : target
    const key = `${srvTarget} ${port}`
    if (!answer.has(key)) answer.set(key, srvRecord(owner, source.options.ttlSeconds, weight, port, srvTarget))
    if (isName) hosts.add(srvTarget)
    else glue.set(`${srvTarget} ${host}`, addressRecord(srvTarget, source.ttlSeconds, host))
  }
  return { answer: [...answer.values()], additional: [...glue.values()], hosts: [...hosts] }
}
