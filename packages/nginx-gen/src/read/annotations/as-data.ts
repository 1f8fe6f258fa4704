// Helpers for annotations whose values can be kept out of nginx.conf, so that changing them needs no reload. This
// requires dynamic routing, in which Lua looks up each request's host and path in a routing table. A route's entry in
// that table can carry such values ("route data"), and routes that differ only in them share one nginx location.

import { hashText } from '../../language/encoding/hash.ts'
import { type Argument, type ConfigNode, interpolated, list, literal } from '../../language/syntax/node.ts'
import { type PlainNode, plainTree } from '../../language/syntax/plain.ts'
import { mapTextArguments } from '../../language/syntax/replace-texts.ts'
import { flattenDirectives, snippetDirectives } from '../../language/syntax/snippet.ts'
import { featureOf, type RenderContext } from '../model/annotation.ts'
import { markPerRoute } from '../model/placed-output.ts'
import { snippets } from './snippets.ts'

/**
 * Reports whether Lua may apply a setting in place of its directives. That requires dynamic routing, and that no
 * snippet contains a directive matching `conflictingDirectives`, because nginx would combine the two.
 */
export function canUseRouteData(context: RenderContext, conflictingDirectives: RegExp): boolean {
  return context.hasRouteData === true && !snippetsHaveDirective(context, conflictingDirectives)
}

/** Reports whether a snippet that applies to the location contains a directive whose name matches `names`. */
export function snippetsHaveDirective(context: RenderContext, names: RegExp): boolean {
  return directivesOfSnippets(context).some(({ name }) => names.test(name))
}

/** Returns the directives of snippets that apply to the location. */
export function directivesOfSnippets(context: RenderContext): readonly PlainNode[] {
  const { server, settings } = context
  const enclosing = [settings['http-snippet'], settings['server-snippet'], server.snippet].flatMap(snippetDirectives)
  const all = [...enclosing, ...ownSnippetDirectives(context)]
  // A `server` or `location` block in a snippet is a separate scope, so its directives are not searched.
  return flattenDirectives(all.filter(({ name }) => name !== 'server' && name !== 'location'))
}

/** Returns the directives that snippets and an extension's families apply to the location. */
export function handWrittenDirectives(context: RenderContext): readonly PlainNode[] {
  const nodes = (context.extensionOutputs ?? []).flatMap((output) => ('nodes' in output ? output.nodes : []))
  return [...directivesOfSnippets(context), ...plainTree(nodes)]
}

/** Returns the top-level directives of the snippets inside the location. */
export function ownSnippetDirectives({ location, settings }: RenderContext): readonly PlainNode[] {
  return [settings['location-snippet'], featureOf(location.features, snippets).location].flatMap(snippetDirectives)
}

/**
 * Returns an argument whose literal prefix is stored in the routing table. The rest, from the first `$` on, stays in
 * nginx.conf, so that nginx evaluates its variables at the usual time. For `https://example.org$request_uri`, the table
 * has `https://example.org`, and Lua supplies it in the nginx variable `name`.
 */
export function perRoutePrefix(name: `route_${string}`, text: string): Argument {
  const [start = ''] = text.split('$')
  return list('', markPerRoute(name, literal(start)), interpolated(text.slice(start.length)))
}

/**
 * Hashes directives without their per-route values, so that routes that differ only in those values get the same hash.
 * An argument is a per-route value if it has a `carrier`, the mark that `markPerRoute` adds.
 */
export function hashWithoutRouteValues(nodes: readonly ConfigNode[]): string {
  const blanked = nodes.map((node) =>
    mapTextArguments(node, (argument) => (argument.carrier ? { ...argument, text: '' } : argument)),
  )
  return hashText(JSON.stringify(blanked))
}
