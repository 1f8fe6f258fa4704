// What `dns compare` asks: every name and type that the cluster zones list, the reverse names of their addresses, and
// names that are almost right.

import { type DnsRecord, type ListedZone, rrType, typeName } from '@kubewire/dns-core'
import { parseZones } from '@kubewire/dns-core/corefile'
import { printRef } from '@kubewire/kube-model'

/** One query. */
export interface DnsQuestion {
  readonly name: string
  readonly type: number
  /** The Service that it is about, as `printRef` names it. */
  readonly service?: string
  /** Whether a zone lists its answer. The others are asked only if the cluster's objects decide them. */
  readonly isListed: boolean
}

/** `A tea.shop.svc.cluster.local.` */
export function printDnsQuestion({ name, type }: DnsQuestion): string {
  return `${typeName(type)} ${name}`
}

/** The questions about some zones, each once. */
export function dnsQuestions(zones: readonly ListedZone[]): readonly DnsQuestion[] {
  const questions = new Map<string, DnsQuestion>()
  for (const question of zones.flatMap(zoneQuestions)) {
    const key = printDnsQuestion(question)
    if (question.isListed || !questions.has(key)) questions.set(key, question)
  }
  return [...questions.values()]
}

function zoneQuestions({ zone, records }: ListedZone): readonly DnsQuestion[] {
  const ofZone = [
    { name: zone, type: rrType.SOA, isListed: true },
    { name: `dns-version.${zone}`, type: rrType.TXT, isListed: false },
    { name: `${absent}.${absent}.svc.${zone}`, type: rrType.A, isListed: false },
  ]
  return [...ofZone, ...records.flatMap((record) => recordQuestions(record, zone))]
}

const absent = 'kubewire-absent'

function recordQuestions({ name, type, data }: DnsRecord, zone: string): readonly DnsQuestion[] {
  const [kind, namespace, serviceName, ...below] = name
    .slice(0, -zone.length - 1)
    .split('.')
    .reverse()
  if (kind !== 'svc' || namespace === undefined || serviceName === undefined) return []
  const service = printRef({ kind: 'Service', namespace, name: serviceName })
  const near = (other: string, otherType: number): DnsQuestion => ({
    name: other,
    type: otherType,
    service,
    isListed: false,
  })
  const reverseName = 'address' in data ? parseZones(`${data.address}/${type === rrType.A ? 32 : 128}`)?.[0] : undefined
  const inNamespace = `${namespace}.svc.${zone}`
  return [
    { name, type, service, isListed: true },
    ...(reverseName === undefined ? [] : [near(reverseName, rrType.PTR)]),
    ...(reverseName === undefined || below.length > 0
      ? []
      : [near(name, type === rrType.A ? rrType.AAAA : rrType.A), near(`_${absent}._tcp.${name}`, rrType.SRV)]),
    near(inNamespace.toUpperCase(), rrType.A),
    near(`${absent}.${inNamespace}`, rrType.A),
    // What a search list makes of an external name.
    near(`${absent}.example.org.${inNamespace}`, rrType.A),
    near(`192-0-2-1.${namespace}.pod.${zone}`, rrType.A),
  ]
}
