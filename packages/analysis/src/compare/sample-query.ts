// A sample query of `kubewire dns compare`, which sends it to a running CoreDNS and to Kubewire and compares the
// answers. Also has the helpers for building its name.

import { parseZones } from '@kubewire/dns-core/corefile'
import { typeName } from '@kubewire/dns-core/internal'
import { parseIp } from '@kubewire/kube-model'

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

/** A label that no real name is expected to contain. */
export const nonexistentLabel = 'kubewire-absent'

/** Returns the PTR name of an IP address, such as `1.0.0.10.in-addr.arpa.`, or `undefined` for any other text. */
export function reverseNameOf(address: string): string | undefined {
  const ip = parseIp(address)
  return ip && parseZones(`${address}/${ip.family === 4 ? 32 : 128}`)?.[0]
}
