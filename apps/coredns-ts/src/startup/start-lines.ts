// Formats the lines that the daemon prints at startup: one for each zone on each listening address (CoreDNS
// core/dnsserver/onstartup.go).

import type { DnsServer, Listener } from '@kubewire/dns-core'

/** Returns lines such as `cluster.local.:53` or `example.org.:53 on 192.0.2.53`. */
export function printStartupLines({ listeners }: Pick<DnsServer, 'listeners'>): string {
  return listeners
    .flatMap((listener) =>
      (listener.bind.length === 0 ? [''] : listener.bind).flatMap((address) => zoneLinesOf(listener, address)),
    )
    .join('')
}

function zoneLinesOf({ scheme, port, zones }: Listener, address: string): string[] {
  const protocol = scheme === 'dns' ? '' : `${scheme}://`
  const addressSuffix = address === '' ? '' : ` on ${address}`
  return [...zones]
    .sort()
    .map(
      (zone) => `${hasPreferredSyntax(zone) ? '' : syntaxWarningOf(zone)}${protocol}${zone}:${port}${addressSuffix}\n`,
    )
}

function syntaxWarningOf(zone: string): string {
  return `Warning: Domain ${JSON.stringify(zone)} does not follow RFC1035 preferred syntax\n`
}

/**
 * Reports whether a zone follows the preferred name syntax of RFC 1035 §2.3.1. The root and reverse zones always pass.
 */
function hasPreferredSyntax(zone: string): boolean {
  if (zone === '.' || /(?:^|\.)(?:in-addr|ip6)\.arpa\.$/.test(zone)) return true
  return /^(?:[A-Za-z](?:[A-Za-z0-9-]*[A-Za-z0-9])?\.)+$/.test(zone)
}
