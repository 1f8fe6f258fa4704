// Parses and renders the annotations `rewrite-target`, `use-regex`, `app-root` and `x-forwarded-prefix`. It also
// has the checks for whether these annotations turn a host's paths into regexes, and whether a path is a valid regex.
// Source: ingress-nginx 1.15 annotations/rewrite, template buildProxyPass.

import { quoteFound } from '@kubewire/kube-model'
import { directive, interpolated, regex } from '../../language/syntax/node.ts'
import { isValidPcre } from '../../language/values/compiles.ts'
import { flag, pathWithCaptures, textMatching } from '../../language/values/values.ts'
import { defineAnnotation, type ResolveContext } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import {
  at,
  hostRedirect,
  markMatchedByRouter,
  markPerRoute,
  type PlacedOutput,
  requestHeader,
} from '../model/placed-output.ts'
import { withGeneratedGroupNames } from './captures.ts'
import { requireKnownVariables } from './variables.ts'

/** The path rewriting of a location. */
export interface Rewrite {
  readonly target: string | undefined
  readonly usesRegex: boolean
  readonly appRoot: string | undefined
  readonly forwardedPrefix: string | undefined
}

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it, or `refuse` the whole Ingress.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const rewriteTarget = defineAnnotation({
  names: ['rewrite-target'],
  access: 'simulated',
  group: 'routing',
  scope: 'ingress',
  risk: 'Medium',
  value: pathWithCaptures,
  invalid: 'ignore',
  fallback: 'the path is not rewritten',
  summary: 'replaces the path of the request; $1 and so on are groups of the rule path',
  tier: 1,
  gatewayApi:
    'HTTPRoute: URLRewrite filter with ReplaceFullPath or ReplacePrefixMatch; capture groups need an ExtensionRef of ingress-ts',
})

const useRegex = defineAnnotation({
  names: ['use-regex'],
  access: 'simulated',
  group: 'routing',
  scope: 'location',
  risk: 'Low',
  value: flag,
  invalid: 'ignore',
  fallback: 'false',
  summary: 'reads the paths as regular expressions',
  tier: 1,
  gatewayApi:
    'HTTPRoute: path match RegularExpression; the syntax is implementation-specific, and other rules are unaffected',
})

const appRoot = defineAnnotation({
  names: ['app-root'],
  access: 'simulated',
  group: 'routing',
  scope: 'location',
  risk: 'Medium',
  value: {
    expected: 'an absolute path',
    parse: (text) => (text.startsWith('/') ? pathWithCaptures.parse(text) : undefined),
    // Replaces `parse` with `--enable-annotation-validation=false`.
    unvalidated: textMatching(/^\/\S*$/, 'an absolute path'),
  },
  invalid: 'ignore',
  fallback: '/ is not redirected',
  summary: 'redirects / to this path, for the whole host',
  tier: 1,
  gatewayApi: 'HTTPRoute: Exact / with a RequestRedirect filter',
})

const forwardedPrefix = defineAnnotation({
  names: ['x-forwarded-prefix'],
  access: 'harmless',
  group: 'routing',
  scope: 'location',
  risk: 'Medium',
  value: pathWithCaptures,
  invalid: 'refuse',
  fallback: 'no header',
  summary: 'X-Forwarded-Prefix to send when rewrite-target applies',
  tier: 2,
  gatewayApi: 'HTTPRoute: RequestHeaderModifier filter, or an ExtensionRef of ingress-ts',
})

/**
 * The four annotations as one group. `resolve` turns them into a `Rewrite`, and `render` turns that into the directives
 * of a location. `resolve` rejects an Ingress that uses an unknown nginx variable in them, or whose paths become
 * regexes but do not compile.
 */
export const rewrite: BuiltInFamily<Rewrite> = {
  name: 'rewrite',
  annotations: [rewriteTarget, useRegex, appRoot, forwardedPrefix],
  gatewayApi: '',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read, context) => {
    const value: Rewrite = {
      target: requireKnownVariables(rewriteTarget, read(rewriteTarget), context),
      usesRegex: read(useRegex) ?? false,
      appRoot: requireKnownVariables(appRoot, read(appRoot), context),
      forwardedPrefix: requireKnownVariables(forwardedPrefix, read(forwardedPrefix), context),
    }
    if (value.usesRegex) warnAboutCookiePath(context)
    rejectInvalidRegexPaths(value, context)
    return value
  },
  render: (value, { location }) => {
    const placed: PlacedOutput[] = []
    if (value.appRoot !== undefined) {
      const target = interpolated(`$scheme://$http_host${value.appRoot}`)
      placed.push(hostRedirect('/', 302, target))
    }
    const path = location.route.match === 'regex' ? location.route.path : location.route.rulePath
    if (value.target === undefined || value.target === path) return placed
    // The location for unmatched paths has no capture groups, and nginx answers 500 to an empty URI.
    if (location.route.backend === defaultBackendName && /^(?:\$[1-9])+$/.test(value.target)) return placed
    placed.push(...renderRewrite(path, value.target, value.forwardedPrefix))
    return placed
  },
}

/**
 * Renders `rewrite-target` and `x-forwarded-prefix`. The path `/api/(.*)` with the target `/$1` gives
 * `rewrite "(?i)/api/(.*)" /$1 break`.
 *
 * With dynamic routing, in which Lua looks up each request in a routing table, the marked arguments move to that table,
 * so that they can change without a reload. Lua then matches the pattern (`markMatchedByRouter`), fills its capture
 * groups into each `markPerRoute` value, and supplies the results in `$route_uri` and `$route_prefix`.
 */
function renderRewrite(path: string, targetText: string, prefixText: string | undefined): readonly PlacedOutput[] {
  // COMPAT: as in ingress-nginx (buildProxyPass), the pattern is not anchored. Named capture groups get generated
  // names, so that they cannot shadow other nginx variables.
  const pattern = `(?i)${withGeneratedGroupNames(path)}`
  const target = interpolated(targetText)
  // An absolute URL must stay in nginx.conf: it turns the rewrite into a redirect, and nginx detects that when it
  // parses the file.
  const isAbsoluteUrl = /^(?:https?:\/\/|\$scheme)/.test(targetText)
  const uri = isAbsoluteUrl ? target : markPerRoute('route_uri', target, pattern)
  const matched = isAbsoluteUrl ? regex(pattern) : markMatchedByRouter(regex(pattern))
  const placed: PlacedOutput[] = [at('rewrite', directive('rewrite', matched, uri, 'break'))]
  if (prefixText !== undefined) {
    const prefix = interpolated(prefixText)
    placed.push(requestHeader('X-Forwarded-Prefix', markPerRoute('route_prefix', prefix, pattern)))
  }
  return placed
}

/** Warns if cookie affinity would use a regex as the Path of its cookie. */
function warnAboutCookiePath(context: ResolveContext): void {
  // A family can `read` only its own annotations, so those for affinity are taken directly from the Ingress.
  const annotationText = (name: string): string | undefined =>
    context.ingress?.metadata?.annotations?.[`${context.options.annotationsPrefix}/${name}`]
  if (annotationText('affinity') !== 'cookie' || annotationText('session-cookie-path')) return
  context.warn(
    useRegex,
    'session-cookie-path should be set when use-regex is true',
    'the regex is the Path of the cookie',
  )
}

function rejectInvalidRegexPaths(value: Rewrite, context: ResolveContext): void {
  for (const path of rulePaths(context)) {
    if (!forcesRegexPaths(value, path) || isValidPathRegex(path)) continue
    const message = `this annotation makes every path a regex, and the path ${quoteFound(path)} is not a valid regex`
    context.refuse(value.usesRegex ? useRegex : rewriteTarget, { message, reason: 'InvalidPathRegex' })
  }
}

/**
 * Reports whether this location makes all paths of its host regexes. As in ingress-nginx, `use-regex` does, and so does
 * a `rewrite-target` that differs from the path.
 */
export function forcesRegexPaths(value: Rewrite, path: string): boolean {
  return value.usesRegex || (value.target !== undefined && value.target !== path)
}

function rulePaths({ ingress }: ResolveContext): readonly string[] {
  return (ingress?.spec?.rules ?? []).flatMap((rule) => (rule.http?.paths ?? []).map(({ path }) => path || '/'))
}

/** Reports whether a rule's path compiles as a regex, which it must on a host whose paths are regexes. */
export function isValidPathRegex(path: string): boolean {
  return isValidPcre(`^${path}`)
}
