// Reads the settings of a resolv.conf that the kubernetes, autopath and forward plugins use.

import type { Name } from '../../message/name.ts'

/** Returns the domains of the last `search` line, as absolute names. */
export function searchDomainsOf(resolvConf: string): Name[] {
  const lines = resolvConf.split('\n').map(fieldsOf)
  const [, ...domains] = lines.findLast(([keyword]) => keyword === 'search') ?? []
  return domains.map((domain) => (domain.endsWith('.') ? domain : `${domain}.`))
}

/** Returns the addresses in the `nameserver` lines. */
export function nameserversOf(resolvConf: string): string[] {
  const comment = /[#;].*$/
  const lines = resolvConf.split('\n').map((line) => fieldsOf(line.replace(comment, '')))
  return lines.flatMap(([keyword, address]) => (keyword === 'nameserver' && address !== undefined ? [address] : []))
}

function fieldsOf(line: string): string[] {
  return line.trim().split(/\s+/)
}
