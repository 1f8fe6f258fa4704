// Validates the filters of an HTTPRoute or GRPCRoute rule, and combines them into one `ResolvedFilters`.

import type { GatewayReference } from '../objects/gateway.ts'
import type { HeaderModifier, RouteFilter, UrlRewrite } from '../objects/gateway-route.ts'
import { quoteFound } from '../problem.ts'
import { type Fault, unsupportedValueError } from './conditions.ts'
import { whyInvalidExternalAuth } from './external-auth.ts'
import { httpTokenPattern } from './matches.ts'
import type { HeaderChange, ResolvedFilters, ResolvedMatch, ResolveOptions, ServiceBackend } from './resolution.ts'

const fieldByFilterType: ReadonlyMap<string, keyof RouteFilter> = new Map([
  ['RequestHeaderModifier', 'requestHeaderModifier'],
  ['ResponseHeaderModifier', 'responseHeaderModifier'],
  ['RequestRedirect', 'requestRedirect'],
  ['URLRewrite', 'urlRewrite'],
  ['RequestMirror', 'requestMirror'],
  ['CORS', 'cors'],
  ['ExtensionRef', 'extensionRef'],
  ['ExternalAuth', 'externalAuth'],
])

/**
 * Reports whether a filter might restrict access: ExtensionRef, ExternalAuth, or any unknown type. An invalid rule with
 * such a filter must deny its requests. If it were dropped, another rule could serve them without the restriction.
 */
export function filterMayRestrictAccess({ type }: RouteFilter): boolean {
  return type === 'ExtensionRef' || type === 'ExternalAuth' || !fieldByFilterType.has(type)
}

/**
 * Returns the first error in a list of filters, as the reason and message of a status condition. `matches` are those of
 * the filters' rule, and `field` is the list's path, such as `spec.rules[0].filters`.
 */
export function validateFilters(
  filters: readonly RouteFilter[],
  matches: readonly ResolvedMatch[],
  field: string,
  options: ResolveOptions,
): Fault | undefined {
  for (const [at, filter] of filters.entries()) {
    const why = whyInvalidFilter(filter, matches, options)
    if (why !== undefined) return unsupportedValueError(`${field}[${at}]`, why)
  }
  // The loop above has checked that each filter sets only the field for its type, so the field identifies the type.
  const redirectsAndRewrites = filters.filter(({ requestRedirect, urlRewrite }) => requestRedirect ?? urlRewrite)
  if (redirectsAndRewrites.length <= 1) return undefined
  return {
    reason: 'IncompatibleFilters',
    path: field,
    message: 'only one RequestRedirect or URLRewrite filter is allowed',
  }
}

function whyInvalidFilter(
  filter: RouteFilter,
  matches: readonly ResolvedMatch[],
  options: ResolveOptions,
): string | undefined {
  const expectedField = fieldByFilterType.get(filter.type)
  // `asksExternalAuth` says whether the data plane supports the ExternalAuth filter.
  const isUnsupportedAuth = expectedField === 'externalAuth' && !options.asksExternalAuth
  if (expectedField === undefined || isUnsupportedAuth) return `filter type ${quoteFound(filter.type)} is not supported`
  const presentFields = [...fieldByFilterType.values()].filter((field) => filter[field] !== undefined)
  if (presentFields.length !== 1 || presentFields[0] !== expectedField)
    return `a filter of type ${filter.type} needs the field ${expectedField} and no other`
  if (filter.externalAuth !== undefined) return whyInvalidExternalAuth(filter.externalAuth)
  const headerError = whyInvalidHeaders(filter.requestHeaderModifier ?? filter.responseHeaderModifier)
  if (headerError !== undefined) return headerError
  // `join` turns all CORS values, including lists, into one string to search.
  if (hasControlCharacter(Object.values(filter.cors ?? {}).join())) return 'a CORS value contains a control character'
  return whyInvalidRedirectOrRewrite(filter, matches)
}

function whyInvalidHeaders(modifier: HeaderModifier | undefined): string | undefined {
  for (const { name, value = '' } of headerChangesOf(modifier)) {
    if (!httpTokenPattern.test(name)) return `${quoteFound(name)} is not a valid header name`
    if (/^(content-length|transfer-encoding)$/i.test(name)) return `${name} frames the message and cannot be changed`
    if (hasControlCharacter(value))
      return `the value of header ${name} contains a line break or another control character`
  }
  return undefined
}

function whyInvalidRedirectOrRewrite(filter: RouteFilter, matches: readonly ResolvedMatch[]): string | undefined {
  // The defaults are only valid placeholders, so that an absent field passes the checks below.
  const { scheme = 'http', statusCode = 302, port = 80 } = filter.requestRedirect ?? {}
  if (scheme !== 'http' && scheme !== 'https') return `unknown scheme ${quoteFound(scheme)}`
  if (![301, 302, 303, 307, 308].includes(statusCode)) return `${statusCode} is not a redirect status`
  if (port < 1 || port > 65_535) return `${port} is not a valid port`
  const path = (filter.requestRedirect ?? filter.urlRewrite)?.path
  return path && whyInvalidPath(path, matches)
}

function whyInvalidPath(
  { type, replaceFullPath, replacePrefixMatch }: NonNullable<UrlRewrite['path']>,
  matches: readonly ResolvedMatch[],
): string | undefined {
  const value = replaceFullPath ?? replacePrefixMatch
  const expectedType = replaceFullPath === undefined ? 'ReplacePrefixMatch' : 'ReplaceFullPath'
  if (value === undefined || type !== expectedType)
    return 'path needs type ReplaceFullPath with replaceFullPath, or ReplacePrefixMatch with replacePrefixMatch'
  if (hasControlCharacter(value)) return 'the path contains a line break or another control character'
  return replaceFullPath === undefined && matches.some(({ pathType }) => pathType !== 'PathPrefix')
    ? 'ReplacePrefixMatch needs a PathPrefix match'
    : undefined
}

/** Reports whether text has a control character other than a tab, or an unpaired surrogate. */
function hasControlCharacter(text: string): boolean {
  return /[\0-\x08\n-\x1f\x7f\p{Surrogate}]/u.test(text)
}

/**
 * Combines valid filters into one result. ExternalAuth is left to the caller.
 *
 * The filters of a rule and of its backendRef are validated separately but combined here, so a type can repeat. Header
 * changes, extensions and mirrors accumulate in order. The first redirect and the last CORS filter apply. Rewrites are
 * merged field by field, and later ones win.
 *
 * @param resolveMirrorBackend - resolves a mirror's backendRef, or returns `undefined` to drop the mirror
 */
export function combineFilters(
  filters: readonly RouteFilter[],
  resolveMirrorBackend: (reference: GatewayReference) => ServiceBackend | undefined,
): ResolvedFilters {
  const rewrites = filters.flatMap(({ urlRewrite }) => urlRewrite ?? [])
  return {
    requestHeaders: filters.flatMap(({ requestHeaderModifier }) => headerChangesOf(requestHeaderModifier)),
    responseHeaders: filters.flatMap(({ responseHeaderModifier }) => headerChangesOf(responseHeaderModifier)),
    redirect: filters.find(({ requestRedirect }) => requestRedirect)?.requestRedirect,
    rewrite: rewrites.length === 0 ? undefined : Object.assign({}, ...rewrites),
    cors: filters.findLast(({ cors }) => cors)?.cors,
    extensions: filters.flatMap(({ extensionRef }) => extensionRef ?? []),
    mirrors: resolveMirrors(filters, resolveMirrorBackend),
  }
}

function resolveMirrors(
  filters: readonly RouteFilter[],
  resolveMirrorBackend: (reference: GatewayReference) => ServiceBackend | undefined,
): ResolvedFilters['mirrors'] {
  const mirrors: ResolvedFilters['mirrors'][number][] = []
  for (const { requestMirror } of filters) {
    if (!requestMirror) continue
    const { backendRef, percent = 100, fraction } = requestMirror
    const backend = resolveMirrorBackend(backendRef)
    if (backend === undefined) continue
    // Without `fraction`, the share of mirrored requests is `percent` out of 100.
    mirrors.push({ backend, fraction: (fraction?.numerator ?? percent) / (fraction?.denominator || 100) })
  }
  return mirrors
}

function headerChangesOf({ set = [], add = [], remove = [] }: HeaderModifier = {}): readonly HeaderChange[] {
  return [
    ...remove.map((name): HeaderChange => ({ action: 'remove', name })),
    ...set.map(({ name, value }): HeaderChange => ({ action: 'set', name, value })),
    ...add.map(({ name, value }): HeaderChange => ({ action: 'add', name, value })),
  ]
}
