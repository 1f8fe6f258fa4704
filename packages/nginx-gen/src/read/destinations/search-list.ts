// The names that a resolver tries for a host name. Source: resolv.conf(5), `search` and `ndots`.

/** The search settings of a resolv.conf. */
export interface SearchList {
  readonly domains: readonly string[]
  readonly ndots: number
}

/** Reads a resolv.conf. */
export function parseSearchList(resolvConf: string): SearchList {
  const domains = [...resolvConf.matchAll(/^[ \t]*(?:search|domain)[ \t]+([^#;\n]*)/gm)].at(-1)?.[1] ?? ''
  const ndots = [...resolvConf.matchAll(/^[ \t]*options\b.*\bndots:(\d+)/gm)].at(-1)?.[1] ?? '1'
  return { domains: domains.split(/\s+/).flatMap((domain) => domain.replace(/\.$/, '') || []), ndots: Number(ndots) }
}

/** The absolute names to try, in order. */
export function searchNames(host: string, { domains, ndots }: SearchList): readonly string[] {
  if (host.endsWith('.')) return [host.slice(0, -1)]
  const searched = domains.map((domain) => `${host}.${domain}`).filter((name) => name.length <= 253)
  return host.split('.').length > ndots ? [host, ...searched] : [...searched, host]
}
