// Represents the hosts of Ingress rules, aliases and Gateway API hostnames as one type, `ServerNamePattern`, and tests
// whether two patterns can match the same request. The controller needs this to decide which object owns a host
// name, and to order server blocks.
//
// A pattern's `match` is one of:
// - `exact`: `shop.example`
// - `one-label`: `*.shop.example`, where `*` is exactly one label
// - `subdomains`: `*.shop.example`, where `*` is one or more labels
// - `prefix`: `shop.*`
// - `regex`: `~^shop\d+\.example$`
// - `unclaimed`: the catch-all, for requests that match no other name
//
// Source: nginx server_name; the Ingress and Gateway API rules for wildcards.

import { coveringHostnames } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { regexLiteralSuffix } from '../../language/values/literal-start.ts'
import { compilePattern } from '../../language/values/pattern.ts'
import { catchAllHost, type ServerNamePattern } from '../model/server.ts'

export type { ServerNamePattern }

/**
 * Returns the pattern for the host of an Ingress rule, where `*.` matches exactly one label. A rule without a host gets
 * the catch-all pattern (`unclaimed`), which serves the requests that match no other name.
 */
export function ingressHostPattern(host: string | undefined): ServerNamePattern {
  const name = host ? host.toLowerCase() : catchAllHost
  if (name === catchAllHost) return { name, match: 'unclaimed' }
  return { name, match: name.startsWith('*.') ? 'one-label' : 'exact' }
}

/** Returns the pattern for a Gateway API hostname, where `*.` matches one or more labels. */
export function gatewayHostnamePattern(name: string): ServerNamePattern {
  if (name === '*') return ingressHostPattern(undefined)
  return { name, match: name.startsWith('*.') ? 'subdomains' : 'exact' }
}

/** Returns the patterns for a `server-alias` entry. `.shop.example` gives two: that name, and its subdomains. */
export function aliasPatterns(alias: string): readonly ServerNamePattern[] {
  if (alias.startsWith('~')) return [{ name: alias, match: 'regex' }]
  const name = alias.toLowerCase()
  if (name.startsWith('.')) return [ingressHostPattern(name.slice(1)), { name: `*${name}`, match: 'subdomains' }]
  if (name.startsWith('*.')) return [{ name, match: 'subdomains' }]
  return [name.endsWith('.*') ? { name, match: 'prefix' } : ingressHostPattern(name)]
}

/**
 * Reports whether a pattern matches a lower-case host. The catch-all pattern matches every host. A regex is executed
 * ignoring case, and matches nothing if JavaScript cannot compile it.
 */
export function matchesHost(pattern: ServerNamePattern, host: string): boolean {
  if (pattern.match === 'regex') return compilePattern(pattern.name.slice(1), true)?.test(host) ?? false
  return pattern.match === 'unclaimed' || mayOverlap(pattern, { name: host, match: 'exact' })
}

/**
 * Reports whether some host could match both patterns; it may report an overlap that does not exist. Unlike
 * `matchesHost`, it never executes a regex, which is user input. It compares only its literal suffix: `.example`
 * for `~^shop\d+\.example$`. The catch-all pattern overlaps only itself.
 */
export function mayOverlap(a: ServerNamePattern, b: ServerNamePattern): boolean {
  if (a.match === 'unclaimed' || b.match === 'unclaimed') return a.match === b.match
  if (b.match === 'exact') return mayMatch(a, b.name)
  if (a.match === 'exact') return mayMatch(b, a.name)
  return mayContain(a, b) || mayContain(b, a)
}

/**
 * Returns a function that reports whether a pattern overlaps any of `patterns`. An exact name is looked up in an index,
 * and compared one by one only with the regex patterns and the `prefix` patterns, such as `shop.*`.
 */
export function createOverlapTest(patterns: readonly ServerNamePattern[]): (name: ServerNamePattern) => boolean {
  const isIndexed = ({ match }: ServerNamePattern): boolean => match !== 'regex' && match !== 'prefix'
  const byName = Map.groupBy(patterns.filter(isIndexed), ({ name }) => name)
  const unindexed = patterns.filter((pattern) => !isIndexed(pattern))
  return (tested) => {
    const overlaps = (pattern: ServerNamePattern): boolean => mayOverlap(pattern, tested)
    if (tested.match !== 'exact') return patterns.some(overlaps)
    // For `a.b.c`, this looks up `a.b.c` itself and wildcards such as `*.b.c` and `*.c`.
    const candidates = coveringHostnames(tested.name).flatMap((name) => byName.get(name) ?? [])
    return candidates.some(overlaps) || unindexed.some(overlaps)
  }
}

/**
 * Converts a pattern to a regex for `server_name`. The wildcard of an Ingress rule captures its label as `$subdomain`.
 */
export function toServerNameRegex({ match, name }: ServerNamePattern): string {
  if (match === 'regex') return name
  const wildcard = match === 'one-label' ? '(?<subdomain>[\\w-]+)' : '.+'
  return `~^${name.replaceAll(/[^\w*-]/g, '\\$&').replaceAll('*', wildcard)}$`
}

/** Reports whether a pattern could match a host. For a regex, only its literal suffix is compared. */
function mayMatch(pattern: ServerNamePattern, host: string): boolean {
  const { match, name } = pattern
  if (match === 'exact') return name === host
  if (match === 'prefix') return host.startsWith(name.slice(0, -1))
  return match === 'one-label' ? host.replace(/^[^.]+/, '*') === name : host.endsWith(literalSuffix(pattern))
}

/** Reports whether the wildcard or regex `outer` could match a host of `inner`, judging by their literal suffixes. */
function mayContain(outer: ServerNamePattern, inner: ServerNamePattern): boolean {
  const outerSuffix = literalSuffix(outer)
  const innerSuffix = literalSuffix(inner)
  if (!innerSuffix.endsWith(outerSuffix)) return false
  if (outer.match !== 'one-label') return true
  // `*.example` stands for one label, so it cannot match a host of `*.shop.example`.
  const partUnderWildcard = innerSuffix.slice(0, -outerSuffix.length)
  return !partUnderWildcard.includes('.')
}

/** Returns a suffix that all hosts matching a wildcard or regex share, or `''` if none is known, as for `shop.*`. */
const literalSuffix = memoizeByIdentity(({ match, name }: ServerNamePattern): string => {
  if (match === 'regex') return regexLiteralSuffix(name.slice(1))
  return match === 'prefix' ? '' : name.slice(1)
})
