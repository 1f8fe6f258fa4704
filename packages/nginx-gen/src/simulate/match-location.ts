// Selects the `location` for a URI as nginx does, to simulate a request without running nginx. An exact match wins,
// then a redirect that adds a trailing slash, then the first matching regex, then the longest prefix; `^~` on that
// prefix skips the regexes. Nested locations are searched too.
// Source: nginx ngx_http_core_module location, ngx_http_core_find_location.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { capturesOf, compilePattern } from '../language/values/pattern.ts'
import { nodesNamed, type SourceNode } from './source-tree.ts'

/** The selected location, and the reason why it was selected. */
export interface SelectedLocation {
  /** The location blocks from the outermost to the selected one. */
  readonly blocks: readonly SourceNode[]
  readonly why: string
  /** The capture groups of the regex locations that matched, by number or name. */
  readonly captures: ReadonlyMap<string, string>
  /** Whether nginx answers 301 to add a trailing slash to the URI. */
  readonly redirectsToSlash: boolean
}

/**
 * Selects a location among the nodes of one block for a normalized URI. Returns `undefined` if none matches, in which
 * case the enclosing block serves the request.
 */
export function matchLocation(blockChildren: readonly SourceNode[], uri: string): SelectedLocation | undefined {
  const locations = locationsOf(blockChildren)
  const exact = locations.find((location) => location.modifier === '=' && location.text === uri)
  if (exact !== undefined) return selectedLocation([exact.node], `= ${exact.text} is the URI`)
  const withSlash = locations.find((location) => redirectsWithSlash(location, uri))
  const prefix = longestPrefix(locations, uri)
  const isPrefixWholeUri = prefix?.text === uri
  // `/app` is redirected to the location `/app/` only if there is no location `/app`.
  if (withSlash !== undefined && !isPrefixWholeUri) {
    return {
      ...selectedLocation([withSlash.node], `the URI lacks the trailing slash of ${withSlash.text}`),
      redirectsToSlash: true,
    }
  }
  const nested = prefix === undefined ? undefined : matchLocation(prefix.node.children, uri)
  const prefixMatch = prefix && selectWithinPrefix(prefix, nested)
  if (nested !== undefined && skipsRegexes(nested)) return prefixMatch
  if (prefix?.modifier === '^~') return prefixMatch
  return matchFirstRegex(locations, uri) ?? prefixMatch
}

const locationCache = new WeakMap<readonly SourceNode[], readonly ParsedLocation[]>()

function locationsOf(blockChildren: readonly SourceNode[]): readonly ParsedLocation[] {
  const cached = locationCache.get(blockChildren)
  if (cached !== undefined) return cached
  const parsed = nodesNamed(blockChildren, 'location').map(readLocation)
  locationCache.set(blockChildren, parsed)
  return parsed
}

/** Splits a location's arguments into its modifier (`=`, `^~`, `~`, `~*`, `@` or none) and its path, regex or name. */
export function readLocation(node: SourceNode): ParsedLocation {
  const [first = '', second] = node.args
  if (second !== undefined) return { node, modifier: first, text: second }
  // The modifier may be written without a space, as in `=/path`.
  const [, modifier = '', text = first] = /^(=|\^~|~\*|~|@)(.*)$/s.exec(first) ?? []
  // The `@` is part of a named location's name.
  return { node, modifier, text: modifier === '@' ? first : text }
}

interface ParsedLocation {
  readonly node: SourceNode
  readonly modifier: string
  readonly text: string
}

function longestPrefix(locations: readonly ParsedLocation[], uri: string): ParsedLocation | undefined {
  let best: ParsedLocation | undefined
  for (const location of locations) {
    if (location.modifier !== '' && location.modifier !== '^~') continue
    if (uri.startsWith(location.text) && location.text.length >= (best?.text.length ?? 0)) best = location
  }
  return best
}

const regexLocationsOf = memoizeByIdentity((locations: readonly ParsedLocation[]) =>
  locations
    .filter(({ modifier }) => modifier === '~' || modifier === '~*')
    .map((location) => ({ location, regex: compilePattern(location.text, location.modifier === '~*') })),
)

function matchFirstRegex(locations: readonly ParsedLocation[], uri: string): SelectedLocation | undefined {
  for (const { location, regex } of regexLocationsOf(locations)) {
    const match = regex?.exec(uri)
    if (!match) continue
    const { node, modifier, text } = location
    const nested = matchLocation(node.children, uri)
    const path = [node, ...(nested?.blocks ?? [])]
    const why = `${modifier} ${text} is the first regex that matches`
    return { ...selectedLocation(path, why), captures: new Map([...capturesOf(match), ...(nested?.captures ?? [])]) }
  }
  return undefined
}

// Reports whether nginx redirects the URI to this location by adding a slash. It does so for a location that ends in a
// slash and proxies (auto_redirect).
function redirectsWithSlash(location: ParsedLocation, uri: string): boolean {
  if (!['', '^~', '='].includes(location.modifier) || location.text !== `${uri}/`) return false
  return location.node.children.some((child) => /^(?:proxy|grpc|fastcgi|uwsgi|scgi|memcached)_pass$/.test(child.name))
}

function selectWithinPrefix(prefix: ParsedLocation, nested: SelectedLocation | undefined): SelectedLocation {
  if (nested === undefined) return selectedLocation([prefix.node], `${prefix.text} is the longest prefix of the URI`)
  return { ...nested, blocks: [prefix.node, ...nested.blocks] }
}

/** Reports whether a nested match skips the regexes of the enclosing block. Here any match with a modifier does. */
function skipsRegexes(match: SelectedLocation): boolean {
  const { modifier } = readLocation(match.blocks.at(-1) as SourceNode)
  return modifier !== ''
}

function selectedLocation(blocks: readonly SourceNode[], why: string): SelectedLocation {
  return { blocks, why, captures: new Map(), redirectsToSlash: false }
}
