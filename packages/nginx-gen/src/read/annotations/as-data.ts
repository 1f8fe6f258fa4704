// Helpers for annotations whose values can be stored in the Lua routing table instead of nginx.conf. With dynamic
// routing, all paths with equal directives share one named location, called a settings class. A value that is kept out
// of the settings class can change without a reload. Used by proxy.ts, rate-limit.ts, source-ranges.ts and others.

import { hashText } from '../../language/encoding/hash.ts'
import { type Argument, type ConfigNode, interpolated, list, literal } from '../../language/syntax/node.ts'
import { replaceTexts } from '../../language/syntax/replace-texts.ts'
import { nestedDirectives, snippetDirectives } from '../../language/syntax/snippet.ts'
import { featureOf, perRoute, type RenderContext } from '../model/annotation.ts'
import { snippets } from './snippets.ts'

/**
 * Reports whether Lua may apply a setting in place of its directives. That requires dynamic routing, and that no
 * snippet contains a directive matching `related`, because nginx would combine the two.
 */
export function canUseRouteData(context: RenderContext, related: RegExp): boolean {
  return context.hasRouteData === true && !isInSnippets(context, related)
}

/** Reports whether a snippet that applies to the location contains a directive whose name matches `names`. */
export function isInSnippets({ location, server, settings }: RenderContext, names: RegExp): boolean {
  const texts = [
    settings['http-snippet'],
    settings['server-snippet'],
    settings['location-snippet'],
    server.snippet,
    featureOf(location.features, snippets).location,
  ]
  const inherited = texts.flatMap(snippetDirectives).filter(({ name }) => name !== 'server' && name !== 'location')
  return nestedDirectives(inherited).some(({ name }) => names.test(name))
}

/**
 * Returns an argument whose literal prefix is stored in the routing table. The rest, from the first `$` on, stays in
 * nginx.conf, so that nginx evaluates its variables at the usual time.
 */
export function perRoutePrefix(name: `route_${string}`, text: string): Argument {
  const [start = ''] = text.split('$')
  return list('', perRoute(name, literal(start)), interpolated(text.slice(start.length)))
}

/**
 * Hashes directives without their per-route values, so that routes that differ only in those values get the same hash.
 * Such a value is stored in the routing table. `perRoute` marks it with a `carrier`, the variable through which Lua
 * supplies it.
 */
export function hashWithoutRouteValues(nodes: readonly ConfigNode[]): string {
  const blanked = nodes.map((node) =>
    replaceTexts(node, (argument) => (argument.carrier ? { ...argument, text: '' } : argument)),
  )
  return hashText(JSON.stringify(blanked))
}
