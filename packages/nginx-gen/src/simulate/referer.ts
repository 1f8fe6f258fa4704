// Evaluates `valid_referers`. Source: nginx ngx_http_referer_module.

import { compilePattern } from '../language/values/pattern.ts'
import type { FullRequest } from './request.ts'
import { effectiveDirectives, type SourceNode } from './source-tree.ts'

/** Returns `$invalid_referer`, or `undefined` if it cannot be determined. */
export function invalidReferer(
  levels: readonly (readonly SourceNode[])[],
  { headers }: FullRequest,
): string | undefined {
  const entries = effectiveDirectives(levels, 'valid_referers').flatMap(({ args }) => args)
  if (entries.length === 0) return ''
  const referer = headers.get('referer')
  if (referer === undefined) return entries.includes('none') ? '' : '1'
  const [, target] = /^https?:\/\/(.{4,})$/is.exec(referer) ?? []
  if (target === undefined) return entries.includes('blocked') ? '' : '1'
  const serverNames = effectiveDirectives(levels, 'server_name').flatMap(({ args }) => args)
  const patterns = entries
    .filter((entry) => entry !== 'none' && entry !== 'blocked')
    .flatMap((entry) => (entry === 'server_names' ? serverNames : entry))
  const host = target.replace(/[/:].*/s, '').toLowerCase()
  const path = target.replace(/^[^/]*/, '')
  const byHost = patterns
    .filter((pattern) => matchesName(pattern.replace(/\/.*/, '').toLowerCase(), host))
    .map((pattern) => path.startsWith(pattern.replace(/^[^/]*/, '')))
  // Only the most specific name counts, so its path decides if they disagree.
  if (new Set(byHost).size > 1) return undefined
  if (byHost.length > 0) return byHost[0] ? '' : '1'
  const byRegex = patterns
    .filter((pattern) => pattern.startsWith('~'))
    .map((pattern) => compilePattern(pattern.slice(1), true)?.test(entries.includes(pattern) ? target : host))
  if (byRegex.includes(true)) return ''
  // Hosts of the routing table share the server `_`, but have their own in ingress-nginx.
  return byRegex.includes(undefined) || patterns.includes('_') ? undefined : '1'
}

function matchesName(pattern: string, host: string): boolean {
  if (pattern.startsWith('*.')) return host.endsWith(pattern.slice(1))
  if (pattern.startsWith('.')) return `.${host}`.endsWith(pattern)
  return pattern.endsWith('.*') ? host.startsWith(pattern.slice(0, -1)) : host === pattern
}
