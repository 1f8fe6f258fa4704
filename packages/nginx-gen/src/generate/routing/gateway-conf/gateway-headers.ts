// Lets Gateway API routes receive request headers that nginx's defaults drop or reject: names with underscores, and
// long header lines.
//
// nginx parses headers before the route is known, so it accepts them for every request.
// lua/kubewire/request_headers.lua then restores the default behaviour for requests that go to an Ingress.

import { type ConfigNode, type ConfigTree, directive, lua } from '../../../language/syntax/node.ts'
import type { Model } from '../../../read/model/model.ts'

/** The kinds of header that a server accepts in addition to what the ConfigMap allows. */
interface HeaderRelaxations {
  readonly underscores: boolean
  readonly longLines: boolean
}

/** Matches a `server-snippet` that may read a request header before Lua has checked it, or configures underscores. */
const mayReadHeadersEarly = /\$http_|location|_lua|underscores_in|error_page/

/** Matches a snippet that may change a request header, as with `more_set_input_headers` or `ngx.req.set_header`. */
const mayChangeHeaders = /input_headers|req\.\w+_header/

/**
 * Returns the additional kinds of header that a Gateway's own ports accept. A kind is false if the ConfigMap already
 * configures it. Underscores also stay disabled if a snippet (raw nginx configuration in the ConfigMap) may change a
 * header, or read one before Lua has removed spoofed spellings such as `X_Real_IP`.
 */
export function headerRelaxationsOf({ settings }: Model): HeaderRelaxations {
  const snippet = settings['server-snippet']
  const allSnippets = [settings['http-snippet'], snippet, settings['location-snippet']].join()
  const snippetUsesHeaders = mayReadHeadersEarly.test(snippet) || mayChangeHeaders.test(allSnippets)
  return {
    underscores: !settings['enable-underscores-in-headers'] && !snippetUsesHeaders,
    // `4 8k` is the default, so the administrator has not chosen a limit.
    longLines: settings['large-client-header-buffers'] === '4 8k' && !snippet.includes('client_header_buffer'),
  }
}

/**
 * Like `headerRelaxationsOf`, for the address shared with Ingresses. A kind is accepted there only if all other servers
 * on that address can restore the default.
 */
function sharedAddressRelaxations(model: Model): HeaderRelaxations {
  const { settings, options } = model
  // All Gateways use this address if they get no Services of their own (no `serviceType`). Otherwise only those listed
  // in `--shared-gateways` do.
  const isShared = options.gateway?.serviceType === undefined || (options.gateway.shared?.length ?? 0) > 0
  // A server in the `http-snippet` could listen on this address, and would not get the hook that restores the defaults.
  const canRestoreDefaults = isShared && !/\blisten\b|server_rewrite_by_lua/.test(settings['http-snippet'])
  if (!canRestoreDefaults) return { underscores: false, longLines: false }
  const { underscores, longLines } = headerRelaxationsOf(model)
  // Lua can restore only nginx's default behaviour, so these two settings must have their default values.
  return {
    underscores: underscores && settings['ignore-invalid-headers'],
    longLines: longLines && settings['client-header-buffer-size'] === '1k',
  }
}

/** Renders the directives that make a server accept these kinds of header. */
export function renderHeaderRelaxations({ underscores, longLines }: HeaderRelaxations): readonly ConfigNode[] {
  return [
    ...(underscores ? [directive('underscores_in_headers', 'on')] : []),
    ...(longLines ? [directive('large_client_header_buffers', 4, '32k')] : []),
  ]
}

/**
 * Renders the header directives and the Lua router call for a server that serves both Ingresses and Gateway API routes.
 */
export function renderSharedRouter(model: Model): {
  readonly head: readonly ConfigNode[]
  readonly router: ConfigNode
} {
  const relaxations = sharedAddressRelaxations(model)
  return {
    head: renderHeaderRelaxations(relaxations),
    router: lua('rewrite_by_lua_block', `kubewire.route_shared(${relaxations.underscores},${relaxations.longLines})`),
  }
}

/**
 * Adds a Lua hook that restores the default header handling to each server with a `server_name` and no such hook of its
 * own. These servers need it because the headers that precede `Host` are parsed with the settings of another server:
 * the default one, or the one selected by SNI.
 */
export function withHeaderDefaultsRestored(tree: ConfigTree, model: Model): ConfigTree {
  const relaxations = sharedAddressRelaxations(model)
  if (!relaxations.underscores && !relaxations.longLines) return tree
  const restore = (node: ConfigNode): ConfigNode => {
    if (node.kind !== 'block') return node
    if (node.name === 'http') return { ...node, children: node.children.map(restore) }
    const hook = node.name === 'server' ? renderRestoringHook(node.children, relaxations) : undefined
    return hook === undefined ? node : { ...node, children: [...node.children, hook] }
  }
  return tree.map(restore)
}

/** Returns the hook for a server with these directives, or `undefined` if the server gets none. */
function renderRestoringHook(
  directives: readonly ConfigNode[],
  relaxations: HeaderRelaxations,
): ConfigNode | undefined {
  const serverText = directives.map(nameOrSnippetText).join(' ')
  if (!/\bserver_name\b/.test(serverText) || serverText.includes('server_rewrite_by_lua')) return undefined
  // A setting is restored only if the server does not configure it itself.
  const restoresUnderscores = relaxations.underscores && !/underscores_in|ignore_invalid/.test(serverText)
  const restoresLongLines = relaxations.longLines && !/header_buffer/.test(serverText)
  if (!restoresUnderscores && !restoresLongLines) return undefined
  return lua('server_rewrite_by_lua_block', `kubewire.restore_defaults(${restoresUnderscores},${restoresLongLines})`)
}

function nameOrSnippetText(node: ConfigNode): string {
  if (node.kind === 'raw') return node.text
  return 'name' in node ? node.name : ''
}
