// Defaults, validates and orders the matches of HTTPRoute and GRPCRoute rules. rules.ts resolves them, and a data plane
// sorts them with `compareMatches`.

import type { RuleMatch, ValueMatch } from '../objects/gateway-route.ts'
import { quoteFound } from '../problem.ts'
import { type Fault, unsupported } from './conditions.ts'
import type { ResolvedMatch, ResolveOptions } from './resolution.ts'

/** An HTTP token, such as a header name (RFC 9110, section 5.6.2). */
export const httpToken: RegExp = /^[\w!#$%&'*+.^`|~-]+$/

/** Applies the defaults to a match and validates it. */
export function resolveMatch(
  match: RuleMatch,
  field: string,
  checkRegex: ResolveOptions['checkRegex'],
): ResolvedMatch | Fault {
  // `method` is an object in a GRPCRoute, and a string in an HTTPRoute. If `grpcPath` or `httpPath` returns a string,
  // it is an error message.
  const path = typeof match.method === 'object' ? grpcPath(match.method) : httpPath(match.path)
  if (typeof path === 'string') return unsupported(field, path)
  const method = typeof match.method === 'string' ? match.method : undefined
  if (method !== undefined && !/^(GET|HEAD|POST|PUT|DELETE|CONNECT|OPTIONS|TRACE|PATCH)$/.test(method))
    return unsupported(field, `unknown method ${quoteFound(method)}`)
  const headers = firstOfEachName(
    (match.headers ?? []).map((header) => ({ ...header, name: header.name.toLowerCase() })),
  )
  const queryParams = firstOfEachName(match.queryParams ?? [])
  const patterns = path.pathType === 'RegularExpression' ? [path.path] : []
  for (const { type = 'Exact', name, value } of [...headers, ...queryParams]) {
    if (!httpToken.test(name)) return unsupported(field, `${quoteFound(name)} is not a valid name`)
    if (type === 'RegularExpression') patterns.push(value)
    else if (type !== 'Exact') return unsupported(field, `unknown match type ${quoteFound(type)}`)
  }
  const regexError = patterns.map((pattern) => checkRegex?.(pattern)).find(Boolean)
  if (regexError !== undefined) return unsupported(field, regexError)
  // Not a spread, which would give each match its own V8 hidden class and make sorting thousands of them slow.
  return Object.assign(path, { method, headers, queryParams })
}

type PathMatch = Pick<ResolvedMatch, 'pathType' | 'path' | 'pathSuffix'>

function httpPath({ type = 'PathPrefix', value = '/' }: RuleMatch['path'] = {}): PathMatch | string {
  if (type === 'RegularExpression') return { pathType: type, path: value }
  if (type !== 'Exact' && type !== 'PathPrefix')
    return `unknown path type ${quoteFound(type)}: use Exact, PathPrefix or RegularExpression`
  const invalidMessage = `${quoteFound(value)} is not a normalized absolute path`
  // Reject characters that a path cannot contain, `//`, the segments `.` and `..`, and encoded slashes.
  if (!/^\/[\w/.~!$&'()*+,;=:@%-]*$/.test(value) || /\/\/|\/\.\.?(\/|$)|%2f/i.test(value)) return invalidMessage
  try {
    return { pathType: type, path: decodeURIComponent(type === 'Exact' ? value : value.replace(/\/$/, '')) }
  } catch {
    return invalidMessage
  }
}

/** Converts a gRPC service and method match to a match on the path `/service/method`, or returns an error message. */
function grpcPath({ type = 'Exact', service, method }: Extract<RuleMatch['method'], object>): PathMatch | string {
  if (type === 'RegularExpression') {
    return { pathType: type, path: segmentPattern(service) + segmentPattern(method) }
  }
  if (type !== 'Exact') return `unknown match type ${quoteFound(type)}`
  if (!service) return { pathType: 'PathPrefix', path: '', pathSuffix: method ? `/${method}` : undefined }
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
 * Compares the matches of one hostname by Gateway API precedence, for a stable sort. Ties keep the order of the routes,
 * and then of the rules. The API leaves the rank of regexes to the implementation. Here they precede prefixes, because
 * otherwise a rule for `/` would hide them all.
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

/** Returns 1 if the match names an HTTP method, or a gRPC method of any service, and otherwise 0. */
function methodCount({ method, pathSuffix }: ResolvedMatch): number {
  return Number((method ?? pathSuffix) !== undefined)
}
