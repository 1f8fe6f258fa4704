// Turns the paths of one host into nginx locations, for finish-server.ts. It sorts them, splits Prefix paths into two
// locations, and makes all of them regexes if any one needs that. A `draft` is one path of an Ingress rule, with its
// backend and parsed annotations (`features`).
// Source: ingress-nginx 1.15 controller/location.go, controller.go (sort), template buildLocation.

import { compareText, type Problem, quoteFound } from '@kubewire/kube-model'
import { byteLength } from '../../language/syntax/byte-length.ts'
import { forcesRegexPaths, isValidPathRegex, rewrite } from '../annotations/rewrite.ts'
import { acmeChallengePath } from '../claims/claims.ts'
import { featureOf } from '../model/annotation.ts'
import type { InternalLocation, Location, LocationMatch } from '../model/location.ts'
import type { LocationDraft } from './rule-parts.ts'

/** Returns the locations of a server in their order in nginx.conf, and whether they are matched as regexes. */
export function buildOrderedLocations(
  host: string,
  drafts: readonly LocationDraft[],
  problems: Problem[],
): {
  readonly locations: readonly Location[]
  readonly usesRegex: boolean
} {
  const sorted = drafts.length < 2 ? drafts : [...drafts].sort(comparePaths)
  const exactPaths = new Set<string>()
  for (const { path, pathType } of drafts) if (pathType === 'Exact') exactPaths.add(path)
  const splitPaths: SplitPath[] = []
  for (const draft of sorted) addSplitPaths(draft, exactPaths, splitPaths)
  // COMPAT: `use-regex`, or a `rewrite-target` that differs from its path, turns all paths of the host into regexes.
  // ingress-nginx checks this after splitting (enforceRegexModifier runs after updateServerLocations). So even the
  // Prefix path `/foo` with the target `/foo` has that effect, because splitting gives the path `/foo/`.
  const usesRegex = splitPaths.some(({ draft, path }) => forcesRegex(draft, path))
  const usable = usesRegex ? withoutInvalidRegexes(splitPaths, host, problems) : splitPaths
  return { locations: withoutDuplicates(usable.map((split) => toLocation(split, usesRegex))), usesRegex }
}

function forcesRegex(draft: LocationDraft, path: string): boolean {
  return forcesRegexPaths(featureOf(draft.features, rewrite), path) && mayBeRegex(draft)
}

/** As a regex, an ACME challenge would also match longer tokens, and lose to the regex locations of a snippet. */
function mayBeRegex({ path }: LocationDraft): boolean {
  return !acmeChallengePath.test(path)
}

/**
 * Removes the paths that do not compile as regexes, and adds a problem for each. Another Ingress of the host can turn a
 * plain path into a regex, and an invalid one would block every reload.
 */
function withoutInvalidRegexes(
  splitPaths: readonly SplitPath[],
  host: string,
  problems: Problem[],
): readonly SplitPath[] {
  const valid: SplitPath[] = []
  for (const split of splitPaths) {
    if (isValidPathRegex(split.path)) valid.push(split)
    else problems.push(invalidRegexProblem(split, host))
  }
  return valid
}

function invalidRegexProblem({ draft, path }: SplitPath, host: string): Problem {
  return {
    code: 'NGX_INGRESS_REFUSED',
    severity: 'error',
    object: draft.ingress ?? { kind: 'Ingress', name: '' },
    path: 'spec.rules',
    message: `the paths of ${host} are regexes because of rewrite-target or use-regex, and ${quoteFound(path)} does not compile`,
    fallback: 'this path is ignored',
  }
}

/** One location that results from splitting a path. Its path and type may differ from those of the `draft`. */
interface SplitPath {
  readonly draft: LocationDraft
  readonly path: string
  readonly pathType: 'Exact' | 'Prefix'
}

/**
 * Sorts the longest path first, because nginx uses the first regex that matches. Paths of equal length are in
 * descending text order, and equal paths keep their input order.
 */
function comparePaths(a: LocationDraft, b: LocationDraft): number {
  return byteLength(b.path) - byteLength(a.path) || compareText(b.path, a.path)
}

/**
 * Adds the locations for one path. A Prefix path matches whole segments, so `/foo` becomes the prefix `/foo/` and the
 * exact `/foo`. The latter is omitted if an Exact rule has that path. The path `/` and a path that forces regexes are
 * not split.
 */
function addSplitPaths(draft: LocationDraft, exactPaths: ReadonlySet<string>, splitPaths: SplitPath[]): void {
  const { path, pathType } = draft
  if (path === '/' || pathType === 'Exact' || forcesRegex(draft, path)) {
    splitPaths.push({ draft, path, pathType })
    return
  }
  splitPaths.push({ draft, path: path.endsWith('/') ? path : `${path}/`, pathType })
  if (!exactPaths.has(path)) splitPaths.push({ draft, path, pathType: 'Exact' })
}

function toLocation({ draft, path, pathType }: SplitPath, usesRegex: boolean): InternalLocation {
  const nonRegexMatch = pathType === 'Exact' ? 'exact' : 'prefix'
  const match: LocationMatch = usesRegex && mayBeRegex(draft) ? 'regex' : nonRegexMatch
  return {
    route: {
      match,
      path,
      rulePath: draft.path,
      pathType: draft.pathType,
      backend: draft.backend,
      ingress: draft.ingress,
      serviceName: draft.serviceName,
      servicePort: draft.servicePort,
    },
    field: draft.field,
    isDefaultBackend: draft.isDefaultBackend,
    denied: draft.denialReason,
    features: draft.features,
    ...(draft.exemptHost !== undefined && match === 'exact' && { exemptHost: draft.exemptHost }),
  }
}

/** Removes duplicate locations, which nginx would reject. The first one is kept. */
function withoutDuplicates(locations: readonly Location[]): readonly Location[] {
  return locations.length <= maxPairwiseLocations ? deduplicatePairwise(locations) : deduplicateByKey(locations)
}

/** Up to this many locations, comparing all pairs is cheaper than building a key for each. */
const maxPairwiseLocations = 8

function deduplicateByKey(locations: readonly Location[]): readonly Location[] {
  const seen = new Set<string>()
  return locations.filter(({ route }) => {
    const key = `${route.match} ${route.path}`
    if (seen.has(key)) return false
    seen.add(key)
    return true
  })
}

function deduplicatePairwise(locations: readonly Location[]): readonly Location[] {
  if (!locations.some(hasEarlierDuplicate)) return locations
  return locations.filter((location, index, all) => !hasEarlierDuplicate(location, index, all))
}

function hasEarlierDuplicate({ route }: Location, index: number, all: readonly Location[]): boolean {
  for (let before = 0; before < index; before++) {
    const other = (all[before] as Location).route
    if (other.path === route.path && other.match === route.match) return true
  }
  return false
}
