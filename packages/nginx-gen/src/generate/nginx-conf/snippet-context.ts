// Adjusts a location so that its snippets behave as they do in the template of ingress-nginx. Called by location.ts.

import { type ConfigNode, type Directive, directive } from '../../language/syntax/node.ts'
import { definedVariables, snippetDirectives } from '../../language/syntax/snippet.ts'
import { escapedRequestUri } from '../../read/annotations/external-auth-render.ts'
import type { Model } from '../../read/model/model.ts'
import type { Server } from '../../read/model/server.ts'

/**
 * ingress-nginx computes these variables after the snippets have run, so a `set` in a snippet has no lasting effect.
 */
const computedVariables = ['best_http_host', 'pass_access_scheme', 'pass_port']

/**
 * The variables that record how a long-running request was authorized, so that it can be checked again later. A snippet
 * must not change them.
 */
const sessionVariables = ['kubewire_session', 'kubewire_login']

/** Matches the tuning directives that nginx accepts only once per block. */
const singleValued =
  /^(?:client_\w+_size|(?:proxy|grpc)_\w+_timeout|proxy_(?:buffer\w*|busy_buffers_size|max_temp_file_size|request_buffering|http_version|next_upstream_tries)|port_in_redirect|absolute_redirect)$/

/**
 * Adjusts a location's directives to its snippets. Drops a generated directive if a snippet sets the same single-valued
 * one. If a snippet sets one of the `computedVariables` or `sessionVariables`, the old value is restored after it.
 */
export function withSnippetContext(body: readonly ConfigNode[]): readonly ConfigNode[] {
  const texts = body.filter((node) => node.kind === 'raw').map(({ text }) => text)
  if (texts.length === 0) return body
  const names = new Set(texts.flatMap(snippetDirectives).map(({ name }) => name))
  const defined = texts.flatMap(definedVariables)
  const restored = [...computedVariables, ...sessionVariables].filter((name) => defined.includes(name))
  return body.flatMap((node): ConfigNode[] => {
    if (node.kind === 'directive' && names.has(node.name) && yieldsToSnippet(node)) return []
    if (node.kind !== 'raw') return [node]
    return [
      ...restored.map((name) => directive('set', `$computed_${name}`, `$${name}`)),
      node,
      ...restored.map((name) => directive('set', `$${name}`, `$computed_${name}`)),
    ]
  })
}

/**
 * Reports whether a generated directive must be dropped if a snippet has one of the same name. The `proxy_redirect` and
 * cookie directives may be repeated, so only their one-argument forms, such as `off`, are dropped.
 */
function yieldsToSnippet({ name, args }: Directive): boolean {
  const isRepeatable = /^proxy_(?:redirect|cookie_path|cookie_domain)$/.test(name)
  return isRepeatable ? args.length === 1 : singleValued.test(name)
}

/**
 * Sets the variables that ingress-nginx sets in every location, but only if the configuration reads them. Setting them
 * costs time on each request.
 */
export function renderVariablesIfRead(
  body: readonly ConfigNode[],
  server: Server,
  model: Model,
): readonly ConfigNode[] {
  const text = `${JSON.stringify(body)} ${server.snippet} ${globalText(model)}`
  return [
    ...(/\$\{?proxy_host\b/.test(text) ? [directive('set', '$proxy_host', '$proxy_upstream_name')] : []),
    ...(/\$\{?escaped_request_uri\b/.test(text) ? [escapedRequestUri(model)] : []),
    ...(/\$\{?balancer_ewma_score\b/.test(text) ? [directive('set', '$balancer_ewma_score', -1)] : []),
  ]
}

function globalText({ settings, global }: Model): string {
  return [
    settings['http-snippet'],
    settings['server-snippet'],
    settings['log-format-upstream'],
    ...global.responseHeaders,
  ].join(' ')
}

/**
 * Reports whether the `server` or `http` block sets or clears Strict-Transport-Security. In ingress-nginx, that
 * overrides the `hsts` setting.
 */
export function overridesHsts(server: Server, { settings, global }: Model): boolean {
  const isHsts = (text: string): boolean => /^strict-transport-security\b/i.test(text)
  const enclosingDirectives = [server.snippet, settings['server-snippet'], settings['http-snippet']].flatMap(
    snippetDirectives,
  )
  if (global.responseHeaders.some(([name]) => isHsts(name))) return true
  const headerDirectives = enclosingDirectives.filter(({ name }) => /^more_(?:set|clear)_headers$/.test(name))
  // A directive with an option such as `-s 404` applies only to some responses, so it does not count.
  return headerDirectives.some(({ args }) => args.some(isHsts) && !args.some((arg) => arg.startsWith('-')))
}
