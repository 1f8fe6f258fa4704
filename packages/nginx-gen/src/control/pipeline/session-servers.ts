// Looks up nginx servers by host name or alias, for session-rules.ts, which checks whether open sessions such as
// WebSockets are still allowed after a configuration change. The indexes are cached for each argument.
//
// A *group* is a set of Ingresses that are translated together. `baseModel` describes nginx.conf, and so lacks the
// hosts that Lua routes from shared memory.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { acmeSolverPaths } from '../../generate/routing/acme/solver-paths.ts'
import { snippetDirectives } from '../../language/syntax/snippet.ts'
import { compilePattern } from '../../language/values/pattern.ts'
import { aliasPatterns, matchesHost, type ServerNamePattern } from '../../read/claims/name-pattern.ts'
import type { Model } from '../../read/model/model.ts'
import type { Server } from '../../read/model/server.ts'
import type { TranslatedHosts } from '../../read/translate/model-parts.ts'
import type { SessionRules, SessionServer } from '../sessions/session-rules.ts'

/** Reduces a server to the fields that decide whether a session is allowed. */
export const toSessionServer: (server: Server) => SessionServer = memoizeByIdentity(
  (server: Server): SessionServer => ({
    locations: server.locations,
    clientAuth: server.clientAuth,
    snippet: server.snippet,
    hasCertificate: server.certificate !== undefined,
    isPassthrough: server.passthrough !== undefined,
    // Whether the server has only ACME challenge paths, and leaves all other paths to Gateway API routes.
    isAcmeSolver: acmeSolverPaths(server) !== undefined,
  }),
)

/** Returns a server's aliases, including the names that a `server_name` directive in its snippet adds. */
function aliasesOf({ aliases, snippet }: Server): readonly ServerNamePattern[] {
  const added = snippetDirectives(snippet).flatMap(({ name, args }) => (name === 'server_name' ? args : []))
  return [...aliases, ...added].flatMap(aliasPatterns)
}

/** Indexes servers by host and exact alias. A host takes precedence over an alias of the same name. */
function indexServers(servers: readonly Server[]): ReadonlyMap<string, Server> {
  const byName = new Map(servers.map((server) => [server.host.toLowerCase(), server]))
  for (const server of servers)
    for (const { match, name } of aliasesOf(server))
      if (match === 'exact' && !byName.has(name)) byName.set(name, server)
  return byName
}

export const serversOfGroup: (group: TranslatedHosts) => ReadonlyMap<string, Server> = memoizeByIdentity(
  ({ servers }: TranslatedHosts) => indexServers(servers.map(({ server }) => server)),
)
export const serversOfBaseConfig: (baseModel: Model) => ReadonlyMap<string, Server> = memoizeByIdentity(
  ({ servers }: Model) => indexServers(servers),
)

/**
 * Returns the servers with a wildcard or regex alias that matches a host. A regex that JavaScript cannot compile may
 * still match in nginx, so its server is returned as uncertain.
 */
export function serversAliasing(baseModel: Model, host: string): ReturnType<SessionRules['serversMatchingAlias']> {
  const found: { server: SessionServer; isCertain: boolean }[] = []
  for (const { pattern, server } of patternAliases(baseModel)) {
    if (isUncompilableRegex(pattern)) found.push({ server: toSessionServer(server), isCertain: false })
    else if (matchesHost(pattern, host)) found.push({ server: toSessionServer(server), isCertain: true })
  }
  return found
}

function isUncompilableRegex({ match, name }: ServerNamePattern): boolean {
  // `slice(1)` drops the `~` that marks a regex in `server_name`.
  return match === 'regex' && compilePattern(name.slice(1), /* ignoresCase */ true) === undefined
}

/**
 * Lists the wildcard and regex aliases in nginx's order: the longest wildcard first, and regexes last. A server with
 * such an alias always has a server block in nginx.conf, so `baseModel` has all of them.
 */
const patternAliases = memoizeByIdentity(({ servers }: Model) => {
  const rank = ({ match, name }: ServerNamePattern): number => (match === 'regex' ? 0 : name.length)
  return (
    servers
      .flatMap((server) => aliasesOf(server).map((pattern) => ({ pattern, server })))
      // `unclaimed` is the catch-all name, `_`.
      .filter(({ pattern }) => pattern.match !== 'exact' && pattern.match !== 'unclaimed')
      .sort((a, b) => rank(b.pattern) - rank(a.pattern))
  )
})
