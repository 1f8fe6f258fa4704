// Looks up directives, locations and subrequest URLs in a parsed nginx.conf, for the simulator of `kubewire ingress
// compare` (config-simulator.ts).
//
// `levels` are the contents of the blocks that apply to a request, outermost first: `http`, `server`, then the matched
// locations.

import type { SourceNode } from '@kubewire/nginx-gen'
import { effectiveDirectives } from '@kubewire/nginx-gen/internal'
import type { BlockLevels } from './directives.ts'

/** Returns the directives of that name in one block, without those that it inherits. */
export function directivesNamed(block: readonly SourceNode[], name: string): readonly SourceNode[] {
  return effectiveDirectives([block], name)
}

/** Returns the first argument of the directive that applies in the innermost block, which may inherit it. */
export function firstArgumentOf(levels: BlockLevels, name: string): string | undefined {
  return effectiveDirectives(levels, name)[0]?.args[0]
}

/**
 * Returns the directives of the location with this path or `@name` in the matched `server`, or none if it does not
 * exist.
 */
export function locationNamed(levels: BlockLevels, name: string | undefined): readonly SourceNode[] {
  if (!name) return []
  const [_http, server = []] = levels
  return directivesNamed(server, 'location').find(({ args }) => args.at(-1) === name)?.children ?? []
}

/**
 * Returns the URL that the auth or mirror location at `path` calls. With `auth-keepalive`, the URL names an `upstream`
 * block, which is resolved back to the host.
 */
export function subrequestUrl(levels: BlockLevels, path: string | undefined): string {
  const location = locationNamed(levels, path)
  const target = directivesNamed(location, 'set').findLast(({ args }) =>
    /^\$(?:auth_|mirror_)?target$/.test(args[0] ?? ''),
  )
  const url = withoutPassword(target?.args[1] ?? firstArgumentOf([location], 'proxy_pass')) ?? path ?? ''
  return withoutDefaultPort(url.replace(/(?<=:\/\/)[^/?]+/, (host) => resolveUpstreamHost(levels, location, host)))
}

/** Resolves the name of an `upstream` block in a subrequest's location to the real host. Other hosts are kept. */
function resolveUpstreamHost([http = []]: BlockLevels, location: readonly SourceNode[], host: string): string {
  // Kubewire names the real host in `$auth_upstream`. ingress-nginx names it in the `upstream` block.
  const assignment = directivesNamed(location, 'set').find(({ args }) => args[0] === '$auth_upstream')
  const upstream = directivesNamed(http, 'upstream').find(({ args }) => args[0] === host)
  return (
    assignment?.args[1]?.replace('external-auth:', '') ?? firstArgumentOf([upstream?.children ?? []], 'server') ?? host
  )
}

export function withoutPassword(url: string | undefined): string | undefined {
  return url?.replace(/(?<=:\/\/)[^/]*@/, '…@')
}

/**
 * Removes the scheme's default port from a URL. Also removes an empty port, which results when nginx takes the port
 * from the PROXY protocol.
 */
export function withoutDefaultPort(url: string): string {
  return url.replace(/^(http:\/\/[^/]+):(?:80)?(?=[/?]|$)|^(https:\/\/[^/]+):(?:443)?(?=[/?]|$)/, '$1$2')
}
