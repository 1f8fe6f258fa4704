// Converts a server (a host and its locations) into its entry in the routing table. That table is data in nginx's
// shared memory, from which Lua routes requests, so that the host needs no `server` block.
//
// Each location is split in two. Its route is the data that goes into the entry, such as the backend. Its settings
// class is a named nginx location with its directives, which all routes with the same directives share.

import { byteLength } from '../../../language/syntax/byte-length.ts'
import type { HostRedirect } from '../../../read/model/placed-output.ts'
import { type Server, type WwwRedirect, wwwRedirectTarget } from '../../../read/model/server.ts'
import type { RenderedSettings, RenderModel } from '../../nginx-conf/render-model.ts'
import { acmeSolverPaths } from '../acme/solver-paths.ts'
import type { SettingsClass } from '../classes/settings-class.ts'
import { type SettingsSplitter, type SplitLocation, splitLocation, toPathPattern } from '../classes/split.ts'
import { type IndexedPath, indexPaths } from '../table/path-index.ts'
import type { HostRoutes, RouteEntry, WwwRedirectEntry } from '../table/route.ts'
import { parseTemplate } from '../table/template.ts'

/** A host's entry in the routing table, with the settings classes that its routes use and its split locations. */
export interface RoutedHost {
  readonly entry: HostRoutes
  readonly classes: readonly SettingsClass[]
  readonly locations: readonly SplitLocation[]
}

/**
 * Builds the routing table entry of a server.
 *
 * @param settings - the nginx directives rendered for each of the server's locations, in the same order
 * @param splitSettingsCached - divides those directives between the route and the settings class, and caches the result
 */
export function buildHostEntry(
  server: Server,
  settings: readonly RenderedSettings[],
  render: RenderModel,
  splitSettingsCached: SettingsSplitter,
): RoutedHost {
  const locations = server.locations.map((location, index) => {
    return splitLocation(location, settings[index] as RenderedSettings, server, render, splitSettingsCached)
  })
  const { routes, routeIndexes } = withoutDuplicateRoutes(locations)
  // Pair each path with the index of its route in `routes`.
  const paths = server.locations.map((location, index): IndexedPath => {
    const { match, path } = location.route
    const route = routeIndexes[index] ?? 0
    return match === 'regex' ? toPathPattern(location, route) : { match, path, route }
  })
  // Set only if the host has nothing but ACME challenge paths. Gateway API routes may then serve its other paths.
  const challenges = acmeSolverPaths(server)
  return {
    locations,
    classes: [...new Set(locations.map(({ settingsClass }) => settingsClass))],
    entry: {
      kind: 'host',
      name: server.host,
      redirects: redirectsOf(locations),
      ...indexPaths(paths),
      routes,
      ...(challenges && { challenges }),
    },
  }
}

/**
 * Builds the entry of a host that only redirects to its name with or without `www.`. The target URL always has a port,
 * and drops a trailing slash of the request URI (`$slashless_uri`). The `$pass_` variables are the scheme and port
 * that the client used.
 */
export function buildRedirectEntry({ to }: WwwRedirect, status: number): WwwRedirectEntry {
  return {
    kind: 'moved',
    status,
    target: parseTemplate(wwwRedirectTarget(to)),
  }
}

/**
 * Adds the paths that nginx answers itself, such as the health check, to the catch-all host's entry.
 *
 * An entry keeps the path prefixes that end in a slash in `prefix`, and the others in `odd`, longest first. The
 * built-in paths replace `odd`, so it must be empty. A path that is already a key of `prefix` is skipped.
 */
export function withBuiltInPaths(
  entry: HostRoutes,
  builtInPaths: readonly { readonly path: string; readonly route: RouteEntry }[],
): HostRoutes {
  const added = builtInPaths.filter(({ path }) => entry.prefix[path] === undefined)
  return {
    ...entry,
    odd: added
      .map(({ path }, index) => [path, entry.routes.length + index] as const)
      .sort(([a], [b]) => byteLength(b) - byteLength(a)),
    routes: [...entry.routes, ...added.map(({ route }) => route)],
  }
}

// If several locations redirect the same path, the first one wins, as it would in a server block.
function redirectsOf(locations: readonly SplitLocation[]): HostRoutes['redirects'] {
  const byPath = new Map<string, HostRedirect>()
  for (const { settings } of locations) {
    for (const redirect of settings.hostRedirects) if (!byPath.has(redirect.path)) byPath.set(redirect.path, redirect)
  }
  return [...byPath.values()].map(({ path, status, target }) => ({ path, status, target: parseTemplate(target.text) }))
}

// Removes duplicate routes, and returns each location's index into the remaining ones. Duplicates occur because a
// Prefix rule for `/a` produces the two locations `= /a` and `/a/`. Their routes are equal, unless the route of `/a/`
// has the field `slash`, which redirects `/a` to `/a/`.
function withoutDuplicateRoutes(locations: readonly SplitLocation[]): {
  readonly routes: readonly RouteEntry[]
  readonly routeIndexes: readonly number[]
} {
  const allRoutes = locations.map(({ route }) => route)
  if (allRoutes.length === 1) return { routes: allRoutes, routeIndexes: [0] }
  const indexByText = new Map<string, number>()
  const routes: RouteEntry[] = []
  const routeIndexes = allRoutes.map((route) => {
    const text = JSON.stringify(route)
    const existing = indexByText.get(text)
    if (existing !== undefined) return existing
    indexByText.set(text, routes.length)
    routes.push(route)
    return routes.length - 1
  })
  return { routes, routeIndexes }
}
