// The order of server blocks. nginx prefers a wildcard name to every regex, and takes the first regex that matches. The
// wildcard of a rule or route is a regex there, so an alias that could take its hosts becomes a later regex.

import {
  aliasPatterns,
  hostPattern,
  mayOverlap,
  type NamePattern,
  patternRegex,
} from '../../read/claims/name-pattern.ts'
import type { Server } from '../../read/model/server.ts'

/** The servers before and after the one that lists the names of the routing table. */
export interface ServerOrder {
  readonly early: readonly Server[]
  readonly late: readonly Server[]
}

/** Orders the servers. `listed` are the names that the routing table serves. */
export function orderServers(servers: readonly Server[], listed: readonly NamePattern[]): ServerOrder {
  const aliased = servers.filter((server) => patternAliases(server).length > 0)
  const names = aliased.length === 0 ? [] : [...listed, ...servers.map(({ host }) => hostPattern(host))]
  const wildcards = names.filter(({ match }) => match === 'one-label' || match === 'subdomains')
  const mayTake = (alias: NamePattern): boolean => wildcards.some((wildcard) => mayOverlap(alias, wildcard))
  if (!aliased.flatMap(patternAliases).some(mayTake)) return { early: servers, late: [] }
  const hasWildcardHost = ({ host }: Server): boolean => hostPattern(host).match === 'one-label'
  const exactAliases = (server: Server): readonly string[] =>
    server.aliases.filter((alias) => patternsOf(alias).length === 0)
  const longest = (server: Server): number =>
    patternAliases(server).reduce((most, { match, name }) => Math.max(most, match === 'regex' ? 0 : name.length), 0)
  // A wildcard host needs its early place, so its pattern aliases get a second block.
  return {
    early: servers.flatMap((server) => {
      if (patternAliases(server).length === 0) return server
      return hasWildcardHost(server) ? { ...server, aliases: exactAliases(server) } : []
    }),
    late: aliased
      .sort((a, b) => longest(b) - longest(a))
      .map((server) => ({
        ...server,
        aliases: [
          ...(hasWildcardHost(server) ? [] : exactAliases(server)),
          ...patternAliases(server).map((alias) => (mayTake(alias) ? patternRegex(alias) : alias.name)),
        ],
      })),
  }
}

function patternAliases({ aliases }: Server): readonly NamePattern[] {
  return aliases.flatMap(patternsOf)
}

function patternsOf(alias: string): readonly NamePattern[] {
  return aliasPatterns(alias).filter(({ match }) => match !== 'exact')
}
