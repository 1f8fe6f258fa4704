// Decides whether a snippet (nginx directives from an annotation or the ConfigMap) behaves the same with dynamic
// routing as in a server block of its own host. With dynamic routing all hosts share one server block, and a Lua router
// sends each request to a named location. The directive patterns below are allow lists: a snippet with any other
// directive makes the hosts that it applies to get their own server blocks.

import type { PlainNode } from '../../../language/syntax/plain.ts'
import { flattenDirectives, snippetDirectives } from '../../../language/syntax/snippet.ts'
import type { Model } from '../../../read/model/model.ts'

/** Directives that take effect after the location is selected, and that do not depend on how the request reached it. */
const laterPhaseDirectives = [
  /^(?:proxy|grpc|fastcgi)_(?!pass$|store)\w+$/,
  /^(?:gzip|brotli|sub_filter|limit_req|limit_conn|limit_rate|auth_basic|charset)(?:_\w+)?$/,
  /^more_(?:set|clear)_headers$/,
  /^(?:add_header|add_trailer|expires|etag|default_type|server_tokens|chunked_transfer_encoding|send_timeout)$/,
  /^(?:allow|deny|satisfy|auth_request_set|access_log)$/,
]

/**
 * Directives of the rewrite phase. In a location they work as usual, but at server level they run before the router.
 */
const rewritePhaseDirectives = /^(?:if|set|return)$/

/** Definitions and connection settings in `http`, which do not depend on the location. */
const httpLevelDirectives =
  /^(?:(?:map|variables|server_names)_hash_\w+|map|geo|geoip2|split_clients|upstream|log_format|types|lua_shared_dict|resolver_timeout|merge_slashes|(?:ssl|http2)_\w+)$/

const isLaterPhase = (name: string): boolean => laterPhaseDirectives.some((pattern) => pattern.test(name))

/** Returns the reason why a location snippet cannot run in a named location, or `undefined` if it can. */
export function whyNoNamedLocation(text: string | undefined): string | undefined {
  // A named location is not selected by a regex, so the path's capture groups are not set in it.
  if (text !== undefined && readsCaptures(text)) return 'reads regex capture groups'
  const unsafe = flattenDirectives(snippetDirectives(text)).find(
    ({ name }) => !isLaterPhase(name) && !rewritePhaseDirectives.test(name),
  )
  return unsafe && `uses ${unsafe.name}`
}

/** Reports whether a text refers to one of the capture groups `$1` to `$9`. */
export function readsCaptures(text: string): boolean {
  return /\$\{?[1-9]/.test(text)
}

/**
 * Returns the reason why the ConfigMap's snippets require a server block for every host, or `undefined` if they do not.
 */
export function whySnippetsNeedServerBlocks({ settings, options }: Model): string | undefined {
  for (const key of ['location-snippet', 'server-snippet'] as const) {
    const reason = whyNoNamedLocation(settings[key])
    if (reason !== undefined) return `the ${key} of the ConfigMap ${reason}`
  }
  // Before the router runs, `$server_name` and `$subdomain` (the label that a wildcard host matches) do not describe
  // the request's host. The http-snippet is searched too, because the server-snippet may read them through its `map`.
  const runsBeforeRouter = snippetDirectives(settings['server-snippet']).some(({ name }) =>
    rewritePhaseDirectives.test(name),
  )
  const readsServerName = /\$\{?(?:server_name|subdomain)\b/i.test(
    settings['server-snippet'] + settings['http-snippet'],
  )
  if (runsBeforeRouter && readsServerName) {
    return 'the server-snippet of the ConfigMap may read the server name before the route is known'
  }
  const ports = [options.httpPort, options.httpsPort, options.passthroughProxyPort]
  // A server in the snippet is a problem only if it listens on one of the router's ports.
  const unsafe = snippetDirectives(settings['http-snippet']).find((node) =>
    node.name === 'server'
      ? listenPorts(node).some((port) => ports.includes(port))
      : !isLaterPhase(node.name) && !httpLevelDirectives.test(node.name),
  )
  return unsafe && `the http-snippet of the ConfigMap uses ${unsafe.name}`
}

const defaultListenPort = 80

function listenPorts({ children = [] }: PlainNode): readonly number[] {
  const listens = children.filter(({ name }) => name === 'listen')
  if (listens.length === 0) return [defaultListenPort]
  return listens.map(({ args: [address = ''] }) => {
    const port = /(?:^|:)(\d+)$/.exec(address)?.[1]
    return port === undefined ? defaultListenPort : Number(port)
  })
}
