// Expands a host name with the search domains of resolv.conf, as the system resolver does. ingress-ts uses it to
// resolve names for nginx. Source: resolv.conf(5), `search` and `ndots`.

/** The search settings of a resolv.conf. */
export interface SearchList {
  readonly domains: readonly string[]
  readonly ndots: number
}

/**
 * Parses the search domains and `ndots` (default 1) from the text of a resolv.conf. The last definition of each wins.
 */
export function parseSearchList(resolvConf: string): SearchList {
  const domains = [...resolvConf.matchAll(/^[ \t]*(?:search|domain)[ \t]+([^#;\n]*)/gm)].at(-1)?.[1] ?? ''
  const ndots = [...resolvConf.matchAll(/^[ \t]*options\b.*\bndots:(\d+)/gm)].at(-1)?.[1] ?? '1'
  return { domains: domains.split(/\s+/).flatMap((domain) => domain.replace(/\.$/, '') || []), ndots: Number(ndots) }
}

/** Returns the fully qualified names to try for `host`, in order and without a trailing dot. */
export function searchNames(host: string, { domains, ndots }: SearchList): readonly string[] {
  if (host.endsWith('.')) return [host.slice(0, -1)]
  const searched = domains.map((domain) => `${host}.${domain}`).filter((name) => name.length <= 253)
  return host.split('.').length > ndots ? [host, ...searched] : [...searched, host]
}
