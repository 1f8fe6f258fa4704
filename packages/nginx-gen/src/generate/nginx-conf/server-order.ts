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
  type NamePattern,
  patternRegex,
} from '../../read/claims/name-pattern.ts'
import type { Server } from '../../read/model/server.ts'

/**
 * The servers that go before (`early`) and after (`late`) the "listing" server block. The `server_name` of that block
 * lists the hosts that have no block of their own, because Lua serves them from the routing table.
 */
export interface ServerOrder {
  readonly early: readonly Server[]
  readonly late: readonly Server[]
}

/**
 * Splits the servers into an early and a late group. If any wildcard or regex alias may overlap a wildcard host, all
 * servers with wildcard or regex aliases go late; otherwise none does. `listed` has the names of the listing block.
 *
 * A late server that also has a wildcard host appears in both groups: early for its host and exact aliases, and late
 * for its wildcard and regex aliases.
 */
export function orderServers(servers: readonly Server[], listed: readonly NamePattern[]): ServerOrder {
  const aliased = servers.filter((server) => patternAliases(server).length > 0)
  if (aliased.length === 0) return { early: servers, late: [] }
  const names = [...listed, ...servers.map(({ host }) => ingressHostPattern(host))]
  // The wildcard hosts of Ingress rules match one label, and those of Gateway API routes match all subdomains.
  const wildcards = names.filter(({ match }) => match === 'one-label' || match === 'subdomains')
  const overlapsWildcardHost = (alias: NamePattern): boolean =>
    wildcards.some((wildcard) => mayOverlap(alias, wildcard))
  if (!aliased.flatMap(patternAliases).some(overlapsWildcardHost)) return { early: servers, late: [] }

  const early: Server[] = []
  for (const server of servers) {
    if (patternAliases(server).length === 0) early.push(server)
    else if (hasWildcardHost(server)) early.push({ ...server, aliases: exactAliases(server) })
  }
  // Sorted as nginx would rank the aliases, which is longest wildcard first.
  aliased.sort((a, b) => longestWildcardAlias(b) - longestWildcardAlias(a))
  const late = aliased.map((server): Server => {
    const exact = hasWildcardHost(server) ? [] : exactAliases(server)
    const patterns = patternAliases(server).map((alias) =>
      overlapsWildcardHost(alias) ? patternRegex(alias) : alias.name,
    )
    return { ...server, aliases: [...exact, ...patterns] }
  })
  return { early, late }
}

function hasWildcardHost({ host }: Server): boolean {
  return ingressHostPattern(host).match === 'one-label'
}

/** Returns the aliases of a server that are wildcards or regexes. */
function patternAliases({ aliases }: Server): readonly NamePattern[] {
  return aliases.flatMap(patternsOf)
}

function exactAliases({ aliases }: Server): readonly string[] {
  return aliases.filter((alias) => patternsOf(alias).length === 0)
}

function longestWildcardAlias(server: Server): number {
  const wildcards = patternAliases(server).filter(({ match }) => match !== 'regex')
  return wildcards.reduce((maxLength, { name }) => Math.max(maxLength, name.length), 0)
}

function patternsOf(alias: string): readonly NamePattern[] {
  return aliasPatterns(alias).filter(({ match }) => match !== 'exact')
}
