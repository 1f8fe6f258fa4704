// Checks the syntax of a snippet by itself: the names, contexts and argument counts of its directives.

import { checkConfig } from '../../language/syntax/check.ts'
import { block, type ConfigTree } from '../../language/syntax/node.ts'
import { parseConfig } from '../../language/syntax/parse.ts'
import { renderUserSnippet } from '../../language/syntax/set-misc.ts'
import { flattenDirectives, snippetDirectives } from '../../language/syntax/snippet.ts'
import type { Settings } from '../../read/config-map/registry.ts'

/** The snippet annotations and ConfigMap keys that are checked, each with its enclosing blocks, outermost first. */
export const snippetContexts: { readonly [key: string]: readonly string[] } = {
  'http-snippet': ['http'],
  'server-snippet': ['http', 'server'],
  'location-snippet': ['http', 'server', 'location'],
  'configuration-snippet': ['http', 'server', 'location'],
  'auth-snippet': ['http', 'server', 'location'],
  'global-auth-snippet': ['http', 'server', 'location'],
}

/** Reports whether the ConfigMap loads a module or includes a file, which can define any directive or variable. */
export function extendsNginx(settings: Settings): boolean {
  return /\b(?:load_module|include)\s/.test(settings['main-snippet'] + settings['http-snippet'])
}

/** Returns the first error of the directives inside the blocks of `context`, such as `http { server { ... } }`. */
export function syntaxErrorIn(context: readonly string[], directives: ConfigTree): string | undefined {
  let tree = directives
  for (const name of context.toReversed()) tree = [block(name, name === 'location' ? ['/'] : [], tree)]
  return checkConfig(tree)[0]?.message
}

/**
 * Returns an error if a snippet has an access check inside `if`. No module makes that valid, and the rejected Ingress
 * would answer 503 because it has a protection.
 */
export function findCheckInsideIf(text: string): string | undefined {
  const check = flattenDirectives(snippetDirectives(text))
    .flatMap(({ name, children }) => (name === 'if' ? (children ?? []) : []))
    .find(({ name }) => /^(?:allow|deny|auth_basic|auth_request)$/.test(name))
  return check && `directive ${check.name} is not allowed in if`
}

/** The directives of modules that only some images have, or whose syntax differs between their versions. */
const moduleDirectives: readonly RegExp[] = [
  /^(?:opentelemetry|opentracing|otel_|datadog|instana_|jaeger_|zipkin_|influxdb)/,
  /^(?:ajp_|auth_digest|brotli|geoip|http3|quic_|js_|modsecurity|perl|set_|subs_)/,
  /^lua_|_by_lua/,
]

/**
 * Returns a syntax error that does not depend on the controller's image. Unlike `predictSnippetFaults`, it accepts the
 * directives of optional modules, and every variable and zone.
 *
 * @param key - the annotation without its prefix, or the ConfigMap key
 */
export function findSnippetSyntaxError(key: string, text: string, settings: Settings): string | undefined {
  const context = Object.hasOwn(snippetContexts, key) ? snippetContexts[key] : undefined
  if (context === undefined) return undefined
  if (extendsNginx(settings)) return findCheckInsideIf(text)
  const { value, problems } = parseConfig(renderUserSnippet(text).text)
  return problems[0]?.message ?? syntaxErrorIn(context, withoutModuleDirectives(value))
}

function withoutModuleDirectives(tree: ConfigTree): ConfigTree {
  return tree.flatMap((node): ConfigTree => {
    if (node.kind !== 'directive' && node.kind !== 'block') return []
    if (moduleDirectives.some((pattern) => pattern.test(node.name))) return []
    return [node.kind === 'block' ? { ...node, children: withoutModuleDirectives(node.children) } : node]
  })
}
