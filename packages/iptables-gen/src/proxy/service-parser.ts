// Parses the IP addresses and `loadBalancerSourceRanges` of one Service, for service-port.ts. An invalid value is
// skipped and reported as a warning. A comment marked COMPAT describes a behaviour that matches upstream kube-proxy.

import {
  type Cidr,
  type Ip,
  type IpFamily,
  type Problem,
  parseCidrSloppy,
  parseIpSloppy,
  quoteFound,
  refOf,
  type Service,
} from '@kubewire/kube-model'

/** One empty list that all Services share. */
export const emptyList: readonly never[] = []

/** Parses the addresses of one Service, and collects all problems with that Service. */
export class ServiceParser {
  readonly problems: Problem[] = []
  readonly #service: Service

  constructor(service: Service) {
    this.#service = service
  }

  /** Adds a warning about the Service. `fallback` states the consequence. */
  addProblem(code: string, path: string, message: string, fallback: string): void {
    this.problems.push({ code, severity: 'warning', object: refOf(this.#service, 'Service'), path, message, fallback })
  }

  /**
   * Parses the addresses and keeps those of the family. Leading zeros are accepted. COMPAT: an address that is listed
   * twice gets its rules twice.
   */
  parseAddresses(texts: readonly string[], path: string, family: IpFamily): readonly Ip[] {
    if (texts.length === 0) return emptyList
    const ips: Ip[] = []
    for (const text of texts) {
      const ip = parseIpSloppy(text)
      if (ip === undefined)
        this.addProblem(
          'IPT_SERVICE_ADDRESS',
          path,
          `expected an IP address, found ${quoteFound(text)}`,
          'it is ignored',
        )
      else if (ip.family === family) ips.push(ip)
    }
    return ips
  }

  /**
   * Parses the source ranges and keeps those of the family. An empty result admits every client. So if a range is
   * invalid and no valid one remains, the result is a range that matches no client.
   *
   * COMPAT: a /0 range gives an empty result (kube-proxy 1.36 pkg/proxy/serviceport.go).
   */
  parseSourceRanges(texts: readonly string[], family: IpFamily): readonly Cidr[] {
    if (texts.length === 0) return emptyList
    const ranges: Cidr[] = []
    let hasInvalid = false
    for (const text of texts) {
      const cidr = parseCidrSloppy(text.trim())
      if (cidr === undefined) {
        hasInvalid = true
        this.addProblem(
          'IPT_SOURCE_RANGE',
          'spec.loadBalancerSourceRanges',
          `expected a CIDR, found ${quoteFound(text)}`,
          'only clients in the valid ranges are admitted',
        )
      } else if (cidr.family === family) ranges.push(cidr)
    }
    if (hasInvalid && ranges.length === 0) return [matchNothingRange(family)]
    return ranges.some((range) => range.bits === 0) ? [] : ranges
  }
}

/** Returns a range that matches no client: the unspecified address. */
function matchNothingRange(family: IpFamily): Cidr {
  return parseCidrSloppy(family === 4 ? '0.0.0.0/32' : '::/128') as Cidr
}
