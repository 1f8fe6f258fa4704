// Chooses the sample queries with which `kubewire dns compare` compares the answers of a running CoreDNS with
// Kubewire's. They cover the records of the cluster zones, the reverse names of their addresses, similar names that
// should not exist, every Service, and the names that appear in the Corefile.

import { type DnsRecord, type ListedZone, rrType, typeName } from '@kubewire/dns-core'
import { type CorefileBlock, type Directive, parseZones } from '@kubewire/dns-core/corefile'
import { parseIp, printRef, refOf, type Service } from '@kubewire/kube-model'
import type { MountedFiles } from '../input/cluster-dns.ts'
import { regexExample } from '../layers/regex-example.ts'

/** One sample query. */
export interface SampleQuery {
  readonly name: string
  readonly type: number
  /** The Service that the name belongs to, formatted by `printRef`. */
  readonly service?: string
  /**
   * True if the query asks for a record of a cluster zone. A query whose answer needs an upstream server is not sent.
   * The report then lists it as `not compared` only if this is true.
   */
  readonly isClusterRecord: boolean
  /**
   * True for a non-reverse name that comes from a Service or the Corefile. If no query for such a name is sent, the
   * report mentions the name in a note.
   */
  readonly isConfiguredName?: boolean
}

/** Prints a query, for example `A tea.shop.svc.cluster.local.` */
export function printSampleQuery({ name, type }: SampleQuery): string {
  return `${typeName(type)} ${name}`
}

/** Returns the sample queries for the given zones, Services and Corefile, without duplicates. */
export function dnsSampleQueries(
  zones: readonly ListedZone[],
  services: readonly Service[],
  blocks: readonly CorefileBlock[],
  files: MountedFiles,
): readonly SampleQuery[] {
  const directives = blocks.flatMap((block) => block.directives)
  // The zones in which `k8s_external` publishes Services: its arguments, or else the zones of its server block.
  const externalZones = blocks.flatMap(({ keys, directives: blockDirectives }) =>
    blockDirectives
      .filter(({ name }) => name.text === 'k8s_external')
      .flatMap(({ args }) => (args.length > 0 ? args : keys)),
  )
  const domains = [
    ...zones.map(({ zone }) => `svc.${zone}`),
    ...externalZones.flatMap(({ text }) => domainNameIn(text) ?? []),
  ]
  const all = [
    ...zones.flatMap(zoneQueries),
    ...domains.flatMap((domain) => services.map((service) => serviceQuery(service, domain))),
    ...blocks.flatMap(({ keys }) => keys.flatMap(({ text }) => tokenQueries(text, [rrType.A]))),
    ...directives.flatMap((directive) => directiveQueries(directive, files)),
  ]
  const queries = new Map<string, SampleQuery>()
  for (const query of all) {
    const key = printSampleQuery(query)
    // Among duplicates, prefer a cluster record, because its query is never skipped silently.
    if (query.isClusterRecord || !queries.has(key)) queries.set(key, query)
  }
  return [...queries.values()]
}

function recordTypeOf({ spec }: Service): number {
  if (spec?.type === 'ExternalName') return rrType.CNAME
  return spec?.clusterIP?.includes(':') ? rrType.AAAA : rrType.A
}

function serviceQuery(service: Service, domain: string): SampleQuery {
  const ref = refOf(service, 'Service')
  return {
    name: `${ref.name}.${ref.namespace}.${domain}`,
    type: recordTypeOf(service),
    service: printRef(ref),
    isClusterRecord: false,
    isConfiguredName: true,
  }
}

/**
 * Returns queries for the names in the arguments of `hosts`, `rewrite`, `template`, `file`, `forward` or `acl`. A
 * regular expression is replaced by one name that matches it.
 */
function directiveQueries(
  { name: { text: plugin }, args, block = [] }: Directive,
  files: MountedFiles,
): readonly SampleQuery[] {
  const tokens = [...args, ...block.flatMap((line) => [line.name, ...line.args])].map(({ text }) => text)
  // A and AAAA, and any record type that the directive mentions.
  const types = [
    rrType.A,
    rrType.AAAA,
    ...Object.values(rrType).filter((type) => type !== rrType.ANY && tokens.includes(typeName(type))),
  ]
  // The first argument of `hosts` is the path of its hosts file.
  if (plugin === 'hosts') return hostsQueries(String(files[tokens[0] ?? ''] ?? ''), block, types)
  if (!['rewrite', 'template', 'file', 'forward', 'acl'].includes(plugin)) return []
  return tokens.flatMap((token) => {
    const isRegex = /[\\^$(*]/.test(token)
    const example = isRegex ? exampleNameMatching(token) : token
    // Also query a subdomain, to test whether the rule matches by suffix.
    return tokenQueries(example, types).flatMap((one) => [
      one,
      { ...one, name: `${nonexistentLabel}.${one.name}`, isConfiguredName: false },
    ])
  })
}

/** Returns queries for every name, and the reverse name of every address, in a hosts file and the inline entries. */
function hostsQueries(fileText: string, block: readonly Directive[], types: readonly number[]): readonly SampleQuery[] {
  const fileTokens = fileText.replaceAll(/#.*/g, '').split(/\s+/)
  const inlineTokens = block.flatMap((line) => (parseIp(line.name.text) ? [line.name, ...line.args] : []))
  return [...fileTokens, ...inlineTokens.map(({ text }) => text)].flatMap((token) => {
    const name = reverseNameOf(token)
    // The final dot lets `domainNameIn` accept a name with a single label.
    return name ? { name, type: rrType.PTR, isClusterRecord: false } : tokenQueries(token.replace(/\.?$/, '.'), types)
  })
}

/**
 * Returns a name that matches a regular expression of the Corefile, which uses Go's syntax. Named groups are converted
 * to JavaScript's syntax, and `.*` and `[…]*` are made to match at least once so that the name has no empty label.
 */
function exampleNameMatching(goRegex: string): string {
  return regexExample(goRegex.replaceAll('(?P<', '(?<').replaceAll(/(?<=[.\]])\*/g, '+'))
}

function tokenQueries(token: string, types: readonly number[]): readonly SampleQuery[] {
  const name = domainNameIn(token)
  const isConfiguredName = !name?.endsWith('.arpa.')
  return name === undefined ? [] : types.map((type) => ({ name, type, isClusterRecord: false, isConfiguredName }))
}

/**
 * Returns the fully qualified domain name in a Corefile token, if it has one. For example, `dns://Example.org:53`
 * gives `example.org.`. The token must contain a dot or a colon, which distinguishes names from keywords.
 */
function domainNameIn(token: string): string | undefined {
  const name = /^(?=.*[.:])(?:dns:\/\/)?\.?((?:[\w-]{1,63}\.)*[a-z][\w-]{0,62})\.?(?::\d+)?$/i.exec(token)?.[1]
  // Leave room for `nonexistentLabel` as a prefix within the length limit of a DNS name.
  return name === undefined || name.length + nonexistentLabel.length > 250 ? undefined : `${name.toLowerCase()}.`
}

/** Returns the PTR name of an IP address, such as `1.0.0.10.in-addr.arpa.`, or `undefined` for any other text. */
function reverseNameOf(address: string): string | undefined {
  const ip = parseIp(address)
  return ip && parseZones(`${address}/${ip.family === 4 ? 32 : 128}`)?.[0]
}

function zoneQueries({ zone, records }: ListedZone): readonly SampleQuery[] {
  const fixedQueries = [
    { name: zone, type: rrType.SOA, isClusterRecord: true },
    { name: `dns-version.${zone}`, type: rrType.TXT, isClusterRecord: false },
    { name: `${nonexistentLabel}.${nonexistentLabel}.svc.${zone}`, type: rrType.A, isClusterRecord: false },
  ]
  return [...fixedQueries, ...records.flatMap((record) => recordQueries(record, zone))]
}

/** A label that no real name is expected to contain. */
const nonexistentLabel = 'kubewire-absent'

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
