// Inspects the nginx snippets in the controller's ConfigMap to decide how they combine with Gateway API routes. Routes
// are served by generated named locations, which inherit or include these snippets, so a snippet's directives can
// conflict with the generated ones.

import { flattenDirectives, snippetDirectives } from '../../../language/syntax/snippet.ts'
import type { Settings } from '../../../read/config-map/registry.ts'
import { hasLua } from '../../../read/flags/form.ts'
import type { Model } from '../../../read/model/model.ts'

const snippetKeys = ['http-snippet', 'server-snippet', 'location-snippet'] as const
type SnippetKey = (typeof snippetKeys)[number]

/**
 * Matches the Lua response hooks. A route's location defines its own, which would replace those of a snippet. Also
 * matches `include`, because an included file may contain such hooks.
 */
const replacedHooks = /^(?:(?:header|body)_filter_by_lua\w*|include)$/

/**
 * Matches the directives that would expose a Gateway on other addresses or names, or that conflict with a route's named
 * location.
 */
const unsupportedDirectives: { readonly [key in SnippetKey]?: RegExp } = {
  'server-snippet': /^(?:listen|server_name)$/,
  'location-snippet': /^(?:location|alias|\w+_pass)$/,
}

/**
 * Returns the names of the snippet directives that apply to routes. Nested directives count only in `location-snippet`,
 * which is part of a route's location. A block in another snippet does not enclose that location.
 */
function inheritedDirectiveNames(settings: Settings, key: SnippetKey): readonly string[] {
  const nodes = snippetDirectives(settings[key])
  return (key === 'location-snippet' ? flattenDirectives(nodes) : nodes).map(({ name }) => name)
}

/**
 * Returns the reason why no Gateway can be served, or `undefined` if Gateways can be served. An incompatible snippet
 * disables Gateways instead of being skipped, because it may be an access rule.
 */
export function whyNoGateways({ options, settings }: Model): string | undefined {
  if (!hasLua(options)) return 'routes need the Lua module, which --dynamic=false turns off'
  for (const key of snippetKeys) {
    const name = inheritedDirectiveNames(settings, key).find(
      (directiveName) => replacedHooks.test(directiveName) || unsupportedDirectives[key]?.test(directiveName),
    )
    if (name !== undefined) return `the ${key} of the ConfigMap uses ${name}, which cannot be applied to routes`
  }
  return undefined
}

/**
 * Reports whether a snippet controls the access phase, in which case a route's location must not add an access handler.
 */
export function snippetControlsAccess(settings: Settings): boolean {
  return snippetsHave(settings, /^(?:satisfy$|access_by_lua)/)
}

/** Reports whether a snippet conflicts with the `auth_request` of an ExternalAuth filter. */
export function snippetConflictsWithAuth(settings: Settings): boolean {
  return snippetControlsAccess(settings) || snippetsHave(settings, /^auth_request$/)
}

/** Reports whether routes inherit a directive that matches `pattern` from any snippet. */
function snippetsHave(settings: Settings, pattern: RegExp): boolean {
  return snippetKeys.some((key) => inheritedDirectiveNames(settings, key).some((name) => pattern.test(name)))
}

/**
 * Returns the gRPC and compression directives that the `location-snippet` sets. nginx would reject a location that
 * repeats one of them.
 */
export function directivesSetBySnippet(settings: Settings): readonly string[] {
  return inheritedDirectiveNames(settings, 'location-snippet').filter((name) =>
    /^(?:grpc_(?:\w+_timeout|next_upstream_tries)|(?:gzip|brotli)\w*)$/.test(name),
  )
}

/** Reports whether a snippet's text mentions one of the buffer sizes that nginx validates against each other. */
export function mentionsBufferSizes(snippet: string): boolean {
  // `bu` is the start of `buffer_size`, `buffers` and `busy_buffers_size`.
  return /(?:proxy|grpc)_(?:bu(?!ffering)|temp_file|max_temp)/.test(snippet)
}

/**
 * Returns the ranges that must stay denied when a route for ACME challenges is exempted from the snippets' `deny all`.
 * For `deny 10.0.0.0/8; deny all;` that is `['10.0.0.0/8']`. Returns `undefined` if the snippets deny none of `all`,
 * `0.0.0.0/0` and `::/0`.
 */
export function explicitlyDeniedRanges(snippets: readonly string[]): readonly string[] | undefined {
  const denied = snippets.flatMap(snippetDirectives).flatMap(({ name, args }) => (name === 'deny' ? args : []))
  const explicit = denied.filter((range) => !['all', '0.0.0.0/0', '::/0'].includes(range))
  const deniesAll = explicit.length < denied.length
  return deniesAll ? explicit : undefined
}
