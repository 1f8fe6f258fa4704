// Orders the server blocks for http.ts, so that a `server-alias` cannot take requests from a wildcard host.
//
// nginx prefers any wildcard `server_name` to a regex, and otherwise takes the first regex that matches. The wildcard
// host of an Ingress or route is rendered as a regex, so an alias that overlaps it is rewritten as a regex too, and
// placed later. For example, the alias `*.example.com` would otherwise take `a.shop.example.com` from the host
// `*.shop.example.com`.

import {
  aliasPatterns,
  ingressHostPattern,
  mayOverlap,
  type ServerNamePattern,
  toServerNameRegex,
} from '../../read/claims/name-pattern.ts'
import type { Server } from '../../read/model/server.ts'

/**
 * The servers that go before and after the "listing" server block. The `server_name` of that block
 * lists the hosts that have no block of their own, because Lua serves them from the routing table.
 */
export interface ServerOrder {
  readonly beforeListing: readonly Server[]
  readonly afterListing: readonly Server[]
}

/**
 * Splits the servers into those before and those after the listing block. If any wildcard or regex alias may overlap a
 * wildcard host, all servers with wildcard or regex aliases go after it; otherwise none does. `listedNames` has the
 * names of the listing block.
 *
 * If such a server also has a wildcard host, it appears in both groups: before for its host and exact aliases, and
 * after for its wildcard and regex aliases.
 */
export function orderServers(servers: readonly Server[], listedNames: readonly ServerNamePattern[]): ServerOrder {
  const withPatternAliases = servers.filter((server) => patternAliases(server).length > 0)
  if (withPatternAliases.length === 0) return { beforeListing: servers, afterListing: [] }
  const names = [...listedNames, ...servers.map(({ host }) => ingressHostPattern(host))]
  // The wildcard hosts of Ingress rules match one label, and those of Gateway API routes match all subdomains.
  const wildcards = names.filter(({ match }) => match === 'one-label' || match === 'subdomains')
  const overlapsWildcardHost = (alias: ServerNamePattern): boolean =>
    wildcards.some((wildcard) => mayOverlap(alias, wildcard))
  if (!withPatternAliases.flatMap(patternAliases).some(overlapsWildcardHost))
    return { beforeListing: servers, afterListing: [] }

  const beforeListing: Server[] = []
  for (const server of servers) {
    if (patternAliases(server).length === 0) beforeListing.push(server)
    else if (hasWildcardHost(server)) beforeListing.push({ ...server, aliases: exactAliases(server) })
  }
  // Sorted as nginx would rank the aliases, which is longest wildcard first.
  withPatternAliases.sort((a, b) => longestWildcardAlias(b) - longestWildcardAlias(a))
  const afterListing = withPatternAliases.map((server): Server => {
    const exact = hasWildcardHost(server) ? [] : exactAliases(server)
    const patterns = patternAliases(server).map((alias) =>
      overlapsWildcardHost(alias) ? toServerNameRegex(alias) : alias.name,
    )
    return { ...server, aliases: [...exact, ...patterns] }
  })
  return { beforeListing, afterListing }
}

function hasWildcardHost({ host }: Server): boolean {
  return ingressHostPattern(host).match === 'one-label'
}

/** Returns the aliases of a server that are wildcards or regexes. */
function patternAliases({ aliases }: Server): readonly ServerNamePattern[] {
  return aliases.flatMap(patternsOf)
}

function exactAliases({ aliases }: Server): readonly string[] {
  return aliases.filter((alias) => patternsOf(alias).length === 0)
}

function longestWildcardAlias(server: Server): number {
  const wildcards = patternAliases(server).filter(({ match }) => match !== 'regex')
  return wildcards.reduce((maxLength, { name }) => Math.max(maxLength, name.length), 0)
}

function patternsOf(alias: string): readonly ServerNamePattern[] {
  return aliasPatterns(alias).filter(({ match }) => match !== 'exact')
}
