// Decides whether a host needs its own `server` block in nginx.conf, and gives the reason. Other hosts are *routed*:
// they share one server block, in which Lua code (the *router*) looks each request up in a routing table in shared
// memory and jumps to a named location. The table can change without a reload.
//
// A host needs a block if it has settings that nginx reads before the request arrives, that nginx supports only per
// server, or that would behave differently in a named location.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Argument, ConfigNode } from '../../../language/syntax/node.ts'
import { captureGroupNames } from '../../../language/syntax/snippet.ts'
import { snippets } from '../../../read/annotations/snippets.ts'
import { aliasPatterns } from '../../../read/claims/name-pattern.ts'
import { hasLua } from '../../../read/flags/form.ts'
import { featureOf } from '../../../read/model/annotation.ts'
import type { Model } from '../../../read/model/model.ts'
import type { Server } from '../../../read/model/server.ts'
import type { RenderedSettings } from '../../nginx-conf/render-model.ts'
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

/**
 * Returns the reason why a server needs its own block, or `undefined` if it can be served from the routing table.
 *
 * @param locationSettings - for each of the server's locations, the directives inside it (`body`), those that it adds
 * to the server block (`server`), and its host-wide `hostRedirects`, such as that of `app-root`
 */
export function whyNeedsServerBlock(
  server: Server,
  model: Model,
  locationSettings: readonly RenderedSettings[],
): string | undefined {
  if (server.clientAuth !== undefined) return 'client certificates are requested per server block'
  if (server.ciphers !== undefined || server.prefersServerCiphers !== undefined) return 'ciphers are set per server'
  if (server.snippet !== undefined) return 'it has a server-snippet'
  if (server.aliases.flatMap(aliasPatterns).some(({ match }) => match !== 'exact')) return 'an alias is a pattern'
  // `features` has a location's parsed annotations. The `location` of its snippets is the `configuration-snippet`.
  for (const { features } of server.locations) {
    const reason = whyNoNamedLocation(featureOf(features, snippets).location)
    if (reason !== undefined) return `its configuration-snippet ${reason}`
  }
  if (server.usesRegex && server.locations.some(({ route }) => captureGroupNames(route.path).length > 0))
    return 'a path has a named capture group'
  if (locationSettings.some(needsCaptures)) return 'an annotation reads regex capture groups'
  if (model.settings['server-snippet'] !== '' && locationSettings.some(({ hostRedirects }) => hostRedirects.length > 0))
    return 'its app-root must run before the server-snippet of the ConfigMap'
  if (
    locationSettings.some(({ body }) => body.some((node) => node.kind === 'directive' && node.name === 'modsecurity'))
  ) {
    return 'ModSecurity inspects a request in the location that it enters first'
  }
  // Additional locations are the only server-level configuration that a routed host can have.
  const serverNodes = locationSettings.flatMap((settings) => settings.server)
  if (serverNodes.some((node) => node.kind !== 'block' || node.name !== 'location')) {
    return 'a feature adds directives to its server'
  }
  return undefined
}

/**
 * Reports whether the redirects of `from-to-www-redirect` need their own server blocks. They do if the ConfigMap has a
 * `server-snippet`, because the router's server block includes that snippet and redirects must not run it.
 */
export function wwwRedirectsNeedBlocks({ settings }: Model): boolean {
  return settings['server-snippet'] !== ''
}

// Reports whether the settings read capture groups of the location's regex, such as `$1`. A routed host cannot provide
// them, because it is served by named locations, which have no regex. A `rewrite` directive does not count, because it
// uses the groups of its own regex.
const needsCaptures = memoizeByIdentity(({ body, server, hostRedirects }: RenderedSettings): boolean => {
  const reads = (node: ConfigNode): boolean => {
    if (node.kind === 'raw') return readsCaptures(node.text)
    if (node.kind === 'block') return node.children.some(reads)
    if (node.kind !== 'directive' || node.name === 'rewrite') return false
    return node.args.some(argumentReadsCaptures)
  }
  return body.some(reads) || server.some(reads) || hostRedirects.some(({ target }) => readsCaptures(target.text))
})

// An argument with a `carrier` is stored in the routing table instead of in nginx.conf. If the carrier has a `pattern`,
// the argument does not count, because the router matches that regex itself and fills in the groups. A `list` is one
// argument joined from several parts. Its parts are checked only if the first one has a carrier.
function argumentReadsCaptures(arg: Argument): boolean {
  if (arg.kind === 'list') return arg.items[0]?.carrier !== undefined && arg.items.some(argumentReadsCaptures)
  const hasOwnPattern = arg.carrier?.kind === 'variable' && Boolean(arg.carrier.pattern)
  if (arg.kind !== 'interpolated' || hasOwnPattern) return false
  return readsCaptures(arg.text)
}
