// Reads the name servers from resolv.conf for nginx's `resolver` directive. nginx needs one for host names that it
// looks up at request time (`auth-url`, `mirror-target`); without it, every such request fails.
// Source: resolv.conf(5); ingress-nginx 1.15 internal/net/dns.

import { parseIp } from '@kubewire/kube-model'

/**
 * Returns the distinct `nameserver` addresses, with IPv6 in brackets. Addresses with a zone (`fe80::1%eth0`) are
 * skipped, because nginx does not accept them.
 */
export function parseNameservers(resolvConf: string): readonly string[] {
  const addresses = resolvConf.split('\n').flatMap((line) => {
    const address = /^\s*nameserver\s+(\S+)/.exec(line)?.[1]
    const ip = address === undefined ? undefined : parseIp(address)
    return ip === undefined ? [] : [ip.text.includes(':') ? `[${ip.text}]` : ip.text]
  })
  return [...new Set(addresses)]
}
