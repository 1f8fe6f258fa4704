// Looks up a name in the text of /etc/hosts, as Go's resolver does before it queries DNS (net/hosts.go).

import { isIP } from 'node:net'

/** Returns the addresses of `host`, which is treated as absolute, with IPv4 first. */
export function findInHostsFile(text: string, host: string): string[] {
  const wanted = toAbsolute(host)
  const addresses = text.split('\n').flatMap((line) => {
    const [address = '', ...names] = line.replace(/#.*/, '').trim().split(/\s+/)
    // COMPAT: an entry without any dot, such as `localhost`, does not match an absolute name.
    const isMatch = names.some((name) => name.includes('.') && toAbsolute(name) === wanted)
    return isMatch && isIP(address) ? [address] : []
  })
  return [...new Set(addresses)].sort((a, b) => isIP(a) - isIP(b))
}

function toAbsolute(name: string): string {
  return name.toLowerCase().replace(/\.?$/, '.')
}
