// Helps location.ts make snippets (raw nginx configuration from annotations or the ConfigMap) behave as they do in
// ingress-nginx: resolves their conflicts with generated directives, sets the variables that they may read, and detects
// whether they override HSTS.

import { type ConfigNode, type Directive, directive } from '../../language/syntax/node.ts'
import { definedVariables, snippetDirectives } from '../../language/syntax/snippet.ts'
import { renderEscapedRequestUri } from '../../read/annotations/external-auth-signin.ts'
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
export function resolveSnippetConflicts(body: readonly ConfigNode[]): readonly ConfigNode[] {
  // A `raw` node is the text of a snippet.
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
 * Reports whether a generated directive must be dropped if a snippet has one of the same name. `proxy_redirect` and
 * the cookie directives may be repeated, so a generated `FROM TO` pair stays. Only a one-argument form such as `off` is
 * dropped.
 */
function yieldsToSnippet({ name, args }: Directive): boolean {
  const isRepeatable = /^proxy_(?:redirect|cookie_path|cookie_domain)$/.test(name)
  return isRepeatable ? args.length === 1 : singleValued.test(name)
}

/**
 * Sets three variables that ingress-nginx sets in every location. Setting one costs time on each request, so it is done
 * only if its name occurs in the location, the server's snippet or `globalVariableReaders`.
 */
export function renderVariablesIfRead(
  body: readonly ConfigNode[],
  server: Server,
  model: Model,
): readonly ConfigNode[] {
  const text = `${JSON.stringify(body)} ${server.snippet} ${globalVariableReaders(model)}`
  return [
    ...(/\$\{?proxy_host\b/.test(text) ? [directive('set', '$proxy_host', '$proxy_upstream_name')] : []),
    ...(/\$\{?escaped_request_uri\b/.test(text) ? [renderEscapedRequestUri(model)] : []),
    ...(/\$\{?balancer_ewma_score\b/.test(text) ? [directive('set', '$balancer_ewma_score', -1)] : []),
  ]
}

/** Joins the global snippets, log format and response headers, any of which may read a location's variables. */
function globalVariableReaders({ settings, global }: Model): string {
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
