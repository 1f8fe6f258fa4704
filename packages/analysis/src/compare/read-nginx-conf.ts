// Reads the nginx.conf of a running ingress-nginx for `ingress compare`, which simulates the same sample requests
// against that file and against Kubewire's configuration. This module parses the file, detects the version and derives
// sample requests. The nginx simulator cannot execute Lua, so the controller's Lua code is replaced with nginx
// directives, or with calls that the simulator recognizes by name.

import { printProblem } from '@kubewire/kube-model'
import { type LuaPort, type Model, modelLua, parseConfig, type SourceNode, sourceTree } from '@kubewire/nginx-gen'
import { effectiveDirectives, httpDirectives } from '@kubewire/nginx-gen/internal'
import { ingressPathSample, type RuleSample } from '../diff/samples/sample-requests.ts'
import { InputError } from '../errors.ts'
import type { DumpFile } from './comparison.ts'

/**
 * Parses the file. Directives that call ingress-nginx's Lua files become Lua blocks, which the simulator passes to
 * `simulateIngressNginxLua`.
 *
 * @throws InputError if the file is truncated, or was not written by ingress-nginx
 */
export function readNginxConf({ text, fileName }: DumpFile): readonly SourceNode[] {
  const { value: tree, problems } = parseConfig(text, fileName)
  const error = problems.find(({ severity }) => severity === 'error')
  if (error !== undefined)
    throw new InputError(`cut off, or no nginx.conf: ${printProblem({ ...error, fallback: '' })}`)
  const nodes = sourceTree(tree).flatMap(withSimulatableLua)
  const serverContents = httpServersOf(nodes).flatMap(({ children }) => children)
  const hasControllerLua = serverContents.some(({ children }) =>
    children.some(({ code }) => code?.includes(controllerRewriteCall)),
  )
  if (!hasControllerLua)
    throw new InputError(
      `${fileName}: expected the nginx.conf of ingress-nginx, found no location that runs its Lua code`,
    )
  return nodes
}

/** The Lua call that ingress-nginx puts in its locations. It identifies the file as ingress-nginx's. */
const controllerRewriteCall = 'lua_ingress.rewrite('

/** Recursively replaces ingress-nginx's Lua directives with equivalents that the simulator understands. */
function withSimulatableLua(node: SourceNode): SourceNode | readonly SourceNode[] {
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
  // Lua file and the target host. `slashlessUriMap` below defines `$slashless_uri`.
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

/** Infers the range of ingress-nginx versions that could have generated the file. `until` is exclusive. */
export function inferVersionRange(nodes: readonly SourceNode[]): {
  readonly name: string
  readonly since: string
  readonly until?: string
} {
  const hasDirective = (predicate: (node: SourceNode) => boolean, level = nodes): boolean =>
    level.some((node) => predicate(node) || hasDirective(predicate, node.children))
  // Before 1.12, the settings were passed as a Lua table: `lua_ingress.rewrite({…})`.
  if (!hasDirective(({ code = '' }) => code.includes(`${controllerRewriteCall}{`)))
    return hasDirective(({ args }) => args[0] === 'X-Original-Forwarded-Host')
      ? { name: '1.13 or later', since: '1.13' }
      : { name: '1.12', since: '1.12', until: '1.13' }
  // The template lost its AJP support in 1.9, and has the `http2` directive since 1.10.
  if (hasDirective(({ name }) => name === 'ajp_temp_path')) return { name: '1.8', since: '1.8', until: '1.9' }
  const since = hasDirective(({ name }) => name === 'http2') ? '1.10' : '1.9'
  return { name: `${since} to 1.11`, since, until: '1.12' }
}

/** Defines `$slashless_uri`, the request URI without a trailing slash, for the redirects that this file substitutes. */
const slashlessUriMap = sourceTree(
  parseConfig('map $request_uri $slashless_uri { "~^(.*)/$" $1; default $request_uri; }', '').value,
)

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

/** Returns the `server` blocks inside the `http` block. */
export function httpServersOf(nodes: readonly SourceNode[]): readonly SourceNode[] {
  return effectiveDirectives([httpDirectives(nodes)], 'server')
}

/**
 * Returns a sample (a host with paths to request) for every server name and location, so that hosts and paths missing
 * from Kubewire's configuration are compared too. Named, internal and status locations are skipped.
 */
export function samplesFromNginxConf(nodes: readonly SourceNode[]): readonly RuleSample[] {
  return httpServersOf(nodes).flatMap(({ children }) => {
    const names = effectiveDirectives([children], 'server_name')
      .flatMap(({ args }) => args)
      .filter(isRequestableHost)
    const locations = effectiveDirectives([children], 'location').filter(
      (location) => !location.args[0]?.startsWith('@') && !location.children.some(isInternalOrStatus),
    )
    const locationArgs = locations.length === 0 ? [['/']] : locations.map(({ args }) => args)
    return names.map(hostOf).flatMap((host) => locationArgs.map((args) => locationSample(host, args)))
  })
}

/** Converts ingress-nginx's regular expression for a wildcard host back to `*.example.com`. Other names are kept. */
function hostOf(serverName: string): string {
  const wildcard = /^~\^\(\?<subdomain>\[\\w-\]\+\)(.*)\$$/
  return serverName.replace(wildcard, (_, rest: string) => `*${rest.replaceAll('\\', '')}`)
}

/** Returns the sample for a location with the arguments `[MODIFIER] PATH`. */
function locationSample(host: string, args: readonly string[]): RuleSample {
  const isRegex = args[0]?.startsWith('~') ?? false
  // A fixed value is enough, because `hasTls` only decides whether HTTP or HTTPS is sampled first.
  const hasTls = false
  return ingressPathSample(host, args.at(-1) ?? '/', isRegex, hasTls)
}

/** Excludes `www._`, which `from-to-www-redirect` generates for a rule without a host, and which no client sends. */
function isRequestableHost(name: string): boolean {
  return name !== 'www._'
}

function isInternalOrStatus({ name }: SourceNode): boolean {
  return name === 'internal' || name === 'stub_status'
}
