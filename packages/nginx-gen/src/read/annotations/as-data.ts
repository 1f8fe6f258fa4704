// What the families share that keep their values out of a settings class.

import { hashText } from '../../language/encoding/hash.ts'
import { type Argument, type ConfigNode, interpolated, list, literal } from '../../language/syntax/node.ts'
import { replaceTexts } from '../../language/syntax/replace-texts.ts'
import { nestedDirectives, snippetDirectives } from '../../language/syntax/snippet.ts'
import { featureOf, perRoute, type RenderContext } from '../model/annotation.ts'
import { snippets } from './snippets.ts'

/** Whether Lua may replace directives: no snippet has one of the `related` ones, which nginx would combine with them. */
export function mayBeData(context: RenderContext, related: RegExp): boolean {
  return context.hasRouteData === true && !isInSnippets(context, related)
}

/** Whether a snippet that applies to the location has a directive with such a name. */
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

/** A text whose start travels with the route. From its first variable on it stays in the class, and is read at the same time as ever. */
export function carriedStart(name: `route_${string}`, text: string): Argument {
  const [start = ''] = text.split('$')
  return list('', perRoute(name, literal(start)), interpolated(text.slice(start.length)))
}

/** A hash of directives that ignores what `carriedStart` takes out of them. */
export function hashOfClassPart(nodes: readonly ConfigNode[]): string {
  return hashText(
    JSON.stringify(nodes.map((node) => replaceTexts(node, (one) => (one.carrier ? { ...one, text: '' } : one)))),
  )
}
