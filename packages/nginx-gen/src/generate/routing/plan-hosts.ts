// Decides whether a host can be "routed" (served by the Lua router from the routing table) or needs its own `server`
// block, and gives the reason. Used by base-config.ts and by the controller's pipeline.
//
// A host needs a block if it has settings that nginx reads before the request arrives, or that nginx supports only per
// server.

import type { Argument, ConfigNode } from '../../language/syntax/node.ts'
import { namedGroups } from '../../language/syntax/snippet.ts'
import { snippets } from '../../read/annotations/snippets.ts'
import { aliasPatterns } from '../../read/claims/name-pattern.ts'
import { hasLua } from '../../read/flags/form.ts'
import { featureOf } from '../../read/model/annotation.ts'
import type { Model } from '../../read/model/model.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'
import type { Server } from '../../read/model/server.ts'
import type { RenderedSettings } from '../nginx-conf/render-model.ts'
import { readsCaptures, whyNoNamedLocation, whySnippetsNeedServerBlocks } from './snippet-safety.ts'

/**
 * How one host is served: from the routing table (`routed`), or by its own server block (`static`), with the reason.
 */
export type HostPlan =
  | { readonly host: string; readonly kind: 'routed' }
  | { readonly host: string; readonly kind: 'static'; readonly reason: string }

/**
 * Returns the reason why no host of this model can be served from the routing table, or `undefined` if the router can
 * be used.
 */
export function whyNoRouter(model: Model): string | undefined {
  const { options, settings } = model
  if (!hasLua(options)) return 'there is no Lua module'
  if (settings['ssl-reject-handshake']) return 'with ssl-reject-handshake nginx must know every name'
  if (settings['enable-modsecurity'] && options.modules.modsecurity !== undefined) {
    return 'ModSecurity inspects a request before its route is known'
  }
  return whySnippetsNeedServerBlocks(model)
}

/** Returns the reason why a server needs its own block, or `undefined` if it can be served from the routing table. */
export function whyStatic(server: Server, model: Model, rendered: readonly RenderedSettings[]): string | undefined {
  if (server.clientAuth !== undefined) return 'client certificates are requested per server block'
  if (server.ciphers !== undefined || server.prefersServerCiphers !== undefined) return 'ciphers are set per server'
  if (server.snippet !== undefined) return 'it has a server-snippet'
  if (server.aliases.flatMap(aliasPatterns).some(({ match }) => match !== 'exact')) return 'an alias is a pattern'
  for (const { features } of server.locations) {
    const reason = whyNoNamedLocation(featureOf(features, snippets).location)
    if (reason !== undefined) return `its configuration-snippet ${reason}`
  }
  if (server.usesRegex && server.locations.some(({ route }) => namedGroups(route.path).length > 0))
    return 'a path has a named capture group'
  if (rendered.some(needsCaptures)) return 'an annotation reads regex capture groups'
  if (model.settings['server-snippet'] !== '' && rendered.some(({ redirects }) => redirects.length > 0))
    return 'its app-root must run before the server-snippet of the ConfigMap'
  if (rendered.some(({ body }) => body.some((node) => node.kind === 'directive' && node.name === 'modsecurity'))) {
    return 'ModSecurity inspects a request in the location that it enters first'
  }
  const serverNodes = rendered.flatMap((settings) => settings.server)
  if (serverNodes.some((node) => node.kind !== 'block' || node.name !== 'location')) {
    return 'a feature adds directives to its server'
  }
  return undefined
}

/**
 * Reports whether www redirects need their own server blocks. They do if the ConfigMap has a `server-snippet`, because
 * the router's server includes that snippet and redirects must not run it.
 */
export function wwwRedirectsNeedBlocks({ settings }: Model): boolean {
  return settings['server-snippet'] !== ''
}

// Reports whether the settings read capture groups of the location's regex, such as `$1`. A routed host cannot provide
// them, because it is served by named locations, which have no regex. `rewrite` directives, and values that the routing
// table stores together with a pattern, do not count, because they use the groups of their own pattern.
const needsCaptures = oncePerObject(({ body, server, redirects }: RenderedSettings): boolean => {
  const reads = (node: ConfigNode): boolean => {
    if (node.kind === 'raw') return readsCaptures(node.text)
    if (node.kind === 'block') return node.children.some(reads)
    if (node.kind !== 'directive' || node.name === 'rewrite') return false
    return node.args.some(argumentReadsCaptures)
  }
  return body.some(reads) || server.some(reads) || redirects.some(({ target }) => readsCaptures(target.text))
})

// A `carrier` marks an argument that is stored with the route in the routing table, instead of in nginx.conf. If it has
// a `pattern`, the router matches that regex itself, and so can fill in the groups.
function argumentReadsCaptures(arg: Argument): boolean {
  if (arg.kind === 'list') return arg.items[0]?.carrier !== undefined && arg.items.some(argumentReadsCaptures)
  const hasOwnPattern = arg.carrier?.kind === 'variable' && Boolean(arg.carrier.pattern)
  if (arg.kind !== 'interpolated' || hasOwnPattern) return false
  return readsCaptures(arg.text)
}
