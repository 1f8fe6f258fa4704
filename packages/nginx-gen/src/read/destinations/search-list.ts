// Expands a host name with the search domains of resolv.conf, as the system resolver does. Source: resolv.conf(5),
// `search` and `ndots`.

/** The search settings of a resolv.conf. */
export interface SearchList {
  readonly domains: readonly string[]
  /** A name with at least this many dots is tried as it is before the search domains, and any other name after them. */
  readonly ndots: number
}

/**
 * Parses the search domains and `ndots` (default 1) from the text of a resolv.conf. The last definition of each wins.
 */
export function parseSearchList(resolvConf: string): SearchList {
  const lastValue = (line: RegExp): string | undefined => [...resolvConf.matchAll(line)].at(-1)?.[1]
  // `domain` is the obsolete form of `search`. `#` and `;` start a comment.
  const searchLine = lastValue(/^[ \t]*(?:search|domain)[ \t]+([^#;\n]*)/gm) ?? ''
  const ndots = lastValue(/^[ \t]*options\b.*\bndots:(\d+)/gm) ?? '1'
  const domains = searchLine.split(/\s+/).map((domain) => domain.replace(/\.$/, ''))
  return { domains: domains.filter((domain) => domain !== ''), ndots: Number(ndots) }
}

/** The maximum length of a DNS name, without its trailing dot. */
const maxNameLength = 253

/** Returns the fully qualified names to try for `host`, in order and without a trailing dot. */
export function expandWithSearchList(host: string, { domains, ndots }: SearchList): readonly string[] {
  if (host.endsWith('.')) return [host.slice(0, -1)]
  const namesWithDomain = domains.map((domain) => `${host}.${domain}`).filter((name) => name.length <= maxNameLength)
  const dots = host.split('.').length - 1
  return dots >= ndots ? [host, ...namesWithDomain] : [...namesWithDomain, host]
}
