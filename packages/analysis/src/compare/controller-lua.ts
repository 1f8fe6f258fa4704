// Makes the Lua code in the nginx.conf of ingress-nginx usable by the nginx simulator of `kubewire ingress compare`.
// The simulator cannot execute Lua, so the code is replaced with nginx directives, or with calls that the simulator
// recognizes by name.

import { type LuaPort, type Model, modelLua, parseConfig, type SourceNode } from '@kubewire/nginx-gen'
import { sourceTree } from '@kubewire/nginx-gen/internal'

/** The Lua call that ingress-nginx puts in its locations. It identifies the file as ingress-nginx's. */
export const controllerRewriteCall = 'lua_ingress.rewrite('

/** Defines `$slashless_uri`, the request URI without a trailing slash, for the redirects that this file substitutes. */
const slashlessUriMap = sourceTree(
  parseConfig('map $request_uri $slashless_uri { "~^(.*)/$" $1; default $request_uri; }', '').value,
)

/** Recursively replaces ingress-nginx's Lua directives with equivalents that the simulator understands. */
export function withSimulatableLua(node: SourceNode): SourceNode | readonly SourceNode[] {
  const { name, args, children, code } = node
  if (code !== undefined) return convertInlineLua(node, code.replaceAll(/\s/g, ''))
  // Drop the placeholder `-` for the upstream name. It would hide the target of a snippet's own `proxy_pass`.
  if (name === 'set' && args.join(' ') === '$proxy_upstream_name -') return []
  const runsLuaFile = (file: string): boolean =>
    name.endsWith('_by_lua_file') && args.some((arg) => arg.endsWith(`/${file}.lua`))
  if (runsLuaFile('ngx_rewrite')) return { ...node, name: 'rewrite_by_lua_block', code: `${controllerRewriteCall})` }
  // The simulator treats `kubewire.ask()` as an auth subrequest.
  if (runsLuaFile('ngx_conf_external_auth')) return { ...node, name: 'access_by_lua_block', code: 'kubewire.ask()' }
  // This script computes the target of `from-to-www-redirect`. The directive's arguments are the variable to set, the
  // Lua file and the target host. `slashlessUriMap` defines `$slashless_uri`.
  if (runsLuaFile('ngx_srv_redirect'))
    return { ...node, name: 'set', args: [args[0] ?? '', `$scheme://${args[2]}:$server_port$slashless_uri`] }
  if (name !== 'http') return children.length === 0 ? node : { ...node, children: children.flatMap(withSimulatableLua) }
  return { ...node, children: [...children.flatMap(withSimulatableLua), ...slashlessUriMap] }
}

/**
 * Converts an inline Lua block, which versions before 1.12 use instead of Lua files. `code` has all whitespace removed.
 */
function convertInlineLua(node: SourceNode, code: string): SourceNode | readonly SourceNode[] {
  const set = (...args: readonly string[]): SourceNode => ({ name: 'set', args, children: [], source: node.source })
  // The code of `from-to-www-redirect` ends in `redirectScheme,"HOST",":PORT",request_uri)`, with an optional port.
  const [, host, port = ''] = /redirectScheme,"([^"]+)",(?:"(:\d+)",)?request_uri\)$/.exec(code) ?? []
  if (host !== undefined) return set('$redirect_to', `$scheme://${host}${port}$slashless_uri`)
  // The code of an auth subrequest starts with `local res = ngx.location.capture('/_external-auth-…'`.
  const authPath = /^localres=ngx\.location\.capture\('(\/_external-auth-[^']*)'/.exec(code)?.[1]
  return authPath === undefined ? { ...node, code } : [set('$auth_path', authPath), { ...node, code: 'kubewire.ask()' }]
}

/** Returns the value that whitespace-free Lua code assigns to a table field: `{ssl_redirect=true}` gives `"true"`. */
export function luaFieldValue(code: string | undefined, field: string): string | undefined {
  return new RegExp(`[{,.]${field}="?([^",}]*)`).exec(code ?? '')?.[1]
}

/**
 * Reports whether a Lua block comes from ingress-nginx or ingress-ts itself, so that the simulator knows its effect.
 */
export function isControllerLua({ code = '' }: SourceNode): boolean {
  return code.includes(controllerRewriteCall) || code.trim().startsWith('kubewire.')
}

/**
 * Returns the simulator's handler for the Lua blocks of ingress-nginx. It simulates only the HTTPS redirect, by passing
 * the location's settings to `modelLua`, which simulates Kubewire's own Lua code.
 *
 * The certificates and the redirect status are not in the running nginx.conf, so they come from `model`. Before 1.12
 * the redirect settings are arguments of the Lua call; later versions use nginx variables.
 */
export function simulateIngressNginxLua(model: Model, httpsPort: number): LuaPort {
  return (code, state) => {
    if (!code.includes(controllerRewriteCall)) return undefined
    const isOn = (name: string): boolean => (luaFieldValue(code, name) ?? state.values.get(name)) === 'true'
    const redirectMode = (): string => {
      if (isOn('force_no_ssl_redirect')) return 'off'
      if (isOn('force_ssl_redirect')) return 'force'
      return isOn('ssl_redirect') ? 'tls' : 'off'
    }
    // Set the nginx variables from which Kubewire's Lua code reads its redirect settings.
    const values = new Map(state.values)
      .set('ssl_redirect', redirectMode())
      .set('redirect_slash', isOn('preserve_trailing_slash') ? 'keep' : '')
      .set('redirect_port', isOn('use_port_in_redirects') ? String(httpsPort) : '')
      .set('redirect_code', String(model.settings['http-redirect-code']))
    const effect = modelLua(model)('kubewire.rewrite()', { ...state, values })
    // Use the result only if it is a redirect.
    return effect?.kind === 'answer' && effect.location !== undefined ? effect : undefined
  }
}
