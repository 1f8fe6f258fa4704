// Selects the nginx directives that affect one simulated request, so that `kubewire ingress compare` compares only
// those.
//
// `levels` are the contents of the blocks that apply to a request, outermost first: `http`, `server`, then the matched
// locations.

import type { Trace } from '@kubewire/nginx-gen'
import { effectiveDirectives } from '@kubewire/nginx-gen/internal'
import { firstArgumentOf, locationNamed, subrequestUrl } from './config-lookup.ts'
import { luaFieldValue } from './controller-lua.ts'
import { type BlockLevels, type DirectiveValues, normalizedDirectivesAt } from './directives.ts'

/** Returns the directives that affect this request and its auth and mirror subrequests. */
export function collectRequestDirectives({ outcome, variables }: Trace, levels: BlockLevels): DirectiveValues {
  const all = [...normalizedDirectivesAt(levels)]
  // If nginx answers the request itself, only the listener, TLS and response header directives matter.
  if (outcome.kind !== 'proxy') return new Map(all.filter(([name]) => /^(?:listen|ssl_|more_set_headers)/.test(name)))
  // Drop the directives of the upstream modules that do not handle this request. `by` is a directive like `grpc_pass`.
  const unusedPrefixes = ['proxy_', 'grpc_', 'fastcgi_'].filter((prefix) => !outcome.by.startsWith(prefix))
  const directives = new Map(all.filter(([name]) => !unusedPrefixes.some((prefix) => name.startsWith(prefix))))
  for (const [name, value] of authSubrequestDirectives(levels, variables))
    directives.set(`auth_request: ${name}`, value)
  // Of the FastCGI parameters, this has only whether one replaces a request header.
  const parameters = outcome.by === 'fastcgi_pass' ? effectiveDirectives(levels, 'fastcgi_param') : []
  for (const { args, isSnippet } of parameters)
    if (args[0]?.startsWith('HTTP_') && !isSnippet) directives.set(`fastcgi_param ${args[0]}`, 'set')
  const mirror = firstArgumentOf(levels, 'mirror')
  if (mirror !== undefined) directives.set('mirror', subrequestUrl(levels, mirror))
  // Before 1.12, ingress-nginx passes `global-rate-limit` as an argument of its Lua call. 0 means no limit.
  const limit = luaFieldValue(effectiveDirectives(levels, 'rewrite_by_lua_block')[0]?.code, 'limit') ?? '0'
  if (limit !== '0') directives.set('global-rate-limit', limit)
  return directives
}

/** Returns the directives that set the headers, method and caching of the request's auth subrequest. */
function authSubrequestDirectives(levels: BlockLevels, variables: Trace['variables']): readonly [string, string][] {
  // With `auth-keepalive`, Lua code sends the auth subrequest to `$auth_path`, in place of `auth_request`.
  const location = locationNamed(levels, firstArgumentOf(levels, 'auth_request') ?? variables['auth_path'])
  return [...normalizedDirectivesAt([location])].filter(([name]) =>
    /^proxy_(?:set_header|method|cache_valid)/.test(name),
  )
}
