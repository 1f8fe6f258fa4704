// Converts the `matches` of HTTPRoute and GRPCRoute rules to one validated form (`resolveMatch`), and orders them by
// the precedence with which a proxy must try them (`compareMatches`).

import type { RuleMatch, ValueMatch } from '../objects/gateway-route.ts'
import { quoteFound } from '../problem.ts'
import { type Fault, isFault, unsupportedValueError } from './conditions.ts'
import type { ResolvedMatch, ResolveOptions } from './resolution.ts'

/** An HTTP token, such as a header name (RFC 9110, section 5.6.2). */
export const httpTokenPattern: RegExp = /^[\w!#$%&'*+.^`|~-]+$/

/**
 * Applies the defaults to a match and validates it. An error is returned as a `Fault`: the reason and message for a
 * status condition.
 *
 * @param field - the path of the match within the route, to report in errors
 * @param checkRegex - returns an error message for a regex that the proxy cannot use
 */
export function resolveMatch(
  match: RuleMatch,
  field: string,
  checkRegex: ResolveOptions['checkRegex'],
): ResolvedMatch | Fault {
  // `method` is an object in a GRPCRoute, and a string in an HTTPRoute.
  const path =
    typeof match.method === 'object'
      ? resolveGrpcMethodMatch(field, match.method)
      : resolveHttpPathMatch(field, match.path)
  if (isFault(path)) return path
  const method = typeof match.method === 'string' ? match.method : undefined
  if (method !== undefined && !/^(GET|HEAD|POST|PUT|DELETE|CONNECT|OPTIONS|TRACE|PATCH)$/.test(method))
    return unsupportedValueError(field, `unknown method ${quoteFound(method)}`)
  const headers = firstOfEachName(
    (match.headers ?? []).map((header) => ({ ...header, name: header.name.toLowerCase() })),
  )
  const queryParams = firstOfEachName(match.queryParams ?? [])
  const patterns = path.pathType === 'RegularExpression' ? [path.path] : []
  for (const { type = 'Exact', name, value } of [...headers, ...queryParams]) {
    if (!httpTokenPattern.test(name)) return unsupportedValueError(field, `${quoteFound(name)} is not a valid name`)
    if (type === 'RegularExpression') patterns.push(value)
    else if (type !== 'Exact') return unsupportedValueError(field, `unknown match type ${quoteFound(type)}`)
  }
  const regexError = patterns.map((pattern) => checkRegex?.(pattern)).find(Boolean)
  if (regexError !== undefined) return unsupportedValueError(field, regexError)
  // `{ ...path }` would give each match its own hidden class (object layout) in V8, and make sorting thousands slow.
  return Object.assign(path, { method, headers, queryParams })
}

type PathMatch = Pick<ResolvedMatch, 'pathType' | 'path' | 'pathSuffix'>

function resolveHttpPathMatch(
  field: string,
  { type = 'PathPrefix', value = '/' }: RuleMatch['path'] = {},
): PathMatch | Fault {
  if (type === 'RegularExpression') return { pathType: type, path: value }
  if (type !== 'Exact' && type !== 'PathPrefix')
    return unsupportedValueError(
      field,
      `unknown path type ${quoteFound(type)}: use Exact, PathPrefix or RegularExpression`,
    )
  const invalidMessage = `${quoteFound(value)} is not a normalized absolute path`
  // Reject characters that a path cannot contain, `//`, the segments `.` and `..`, and encoded slashes.
  if (!/^\/[\w/.~!$&'()*+,;=:@%-]*$/.test(value) || /\/\/|\/\.\.?(\/|$)|%2f/i.test(value))
    return unsupportedValueError(field, invalidMessage)
  try {
    // A prefix is stored without its trailing slash, so `/` becomes the empty string.
    return { pathType: type, path: decodeURIComponent(type === 'Exact' ? value : value.replace(/\/$/, '')) }
  } catch {
    return unsupportedValueError(field, invalidMessage)
  }
}

/** Converts a gRPC service and method match to a match on the path `/service/method`. */
function resolveGrpcMethodMatch(
  field: string,
  { type = 'Exact', service, method }: Extract<RuleMatch['method'], object>,
): PathMatch | Fault {
  if (type === 'RegularExpression') {
    return { pathType: type, path: segmentPattern(service) + segmentPattern(method) }
  }
  if (type !== 'Exact') return unsupportedValueError(field, `unknown match type ${quoteFound(type)}`)
  // Without a service, any path that ends in the method matches. The empty prefix matches every path.
  if (!service) return { pathType: 'PathPrefix', path: '', pathSuffix: method ? `/${method}` : undefined }
  // The API allows a leading dot, as in a fully qualified protobuf name, but request paths have none.
  const path = `/${service.replace(/^\./, '')}`
  return method ? { pathType: 'Exact', path: `${path}/${method}` } : { pathType: 'PathPrefix', path }
}

/** Returns the regex for one path segment, without the pattern's anchors. An empty pattern matches any segment. */
function segmentPattern(pattern = ''): string {
  const unanchored = pattern.replace(/^\^|\$$/g, '')
  return `/(?:${unanchored || '[^/]+'})`
}

/** Drops later matches on the same name. The Gateway API says that only the first one counts. */
function firstOfEachName(matches: readonly ValueMatch[]): readonly ValueMatch[] {
  return matches.filter((match) => matches.find(({ name }) => name === match.name) === match)
}

const pathRank = { Exact: 0, RegularExpression: 1, PathPrefix: 2 } as const

/**
 * Compares the matches of one hostname by Gateway API precedence, highest first. The caller breaks ties, by listing the
 * matches in route and rule order and using a stable sort. The API leaves the rank of regexes to the implementation.
 * Here they precede prefixes, because otherwise a rule for `/` would hide them all.
 */
export function compareMatches(a: ResolvedMatch, b: ResolvedMatch): number {
  return (
    pathRank[a.pathType] - pathRank[b.pathType] ||
    b.path.length - a.path.length ||
    methodCount(b) - methodCount(a) ||
    b.headers.length - a.headers.length ||
    b.queryParams.length - a.queryParams.length
  )
}

/** Returns 1 if the match names an HTTP method, or a gRPC method without a service (`pathSuffix`), and otherwise 0. */
function methodCount({ method, pathSuffix }: ResolvedMatch): number {
  return Number((method ?? pathSuffix) !== undefined)
}
