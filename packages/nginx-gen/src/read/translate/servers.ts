// Builds a server for each host, with its locations, from the rules of non-canary Ingresses. The Ingresses must be
// given oldest first: if several have the same host, path and path type, the oldest wins.
//
// `features` has an Ingress's parsed annotations by family (group of related annotations), and `featureOf` reads one
// family.
// Source: ingress-nginx 1.15 controller.go createServers and getBackendServers.

import type { Problem } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { type AffinitySettings, affinity } from '../annotations/affinity.ts'
import { serverAnnotations } from '../annotations/server.ts'
import { aliasPatterns } from '../claims/name-pattern.ts'
import { featureOf } from '../model/annotation.ts'
import { catchAllHost } from '../model/server.ts'
import {
  asChallenge,
  asksForWwwRedirect,
  challengeHostsOf,
  hasOnlyChallengeRules,
  hostOwnersOf,
  isTakenByRules,
} from './challenge-rules.ts'
import type { BackendDraft, ParsedIngress, ServerDraft } from './drafts.ts'
import { assignCatchAllBackend, defaultRootLocation } from './root-location.ts'
import { ingressBackendName, type LocationDraft } from './rule-parts.ts'

/**
 * Builds the servers by host, as mutable drafts. The catch-all server (`_`) receives the requests that match no host.
 *
 * @param placeholderIngress - a nameless stand-in for an Ingress, which supplies the settings of the catch-all server's
 * default `/` location
 */
export function buildServers(
  ingresses: readonly ParsedIngress[],
  backends: ReadonlyMap<string, BackendDraft>,
  placeholderIngress: ParsedIngress,
  problems: Problem[],
): Map<string, ServerDraft> {
  const nonCanaries = ingresses.filter((parsed) => !parsed.isCanary)
  const servers = new Map<string, ServerDraft>()
  servers.set(catchAllHost, newServer(catchAllHost, defaultRootLocation(placeholderIngress, undefined, backends), []))
  for (const [host, hostIngresses] of ingressesByHost(nonCanaries)) {
    const first = hostOwnersOf({ host, ingresses: hostIngresses })[0] ?? (hostIngresses[0] as ParsedIngress)
    const ownDefaultBackend = ingressBackendName(first, first.ingress.spec?.defaultBackend)
    // Only the catch-all server exists already. It keeps its built-in `/` location.
    const root = servers.get(host)?.locations[0] ?? defaultRootLocation(first, ownDefaultBackend, backends)
    servers.set(host, newServer(host, root, hostIngresses))
  }
  assignCatchAllBackend(nonCanaries, servers)
  for (const parsed of nonCanaries) addRules(parsed, servers, backends, problems)
  return servers
}

/** Groups Ingresses by host, oldest first. Hosts are in order of first appearance. */
function ingressesByHost(nonCanaries: readonly ParsedIngress[]): ReadonlyMap<string, ParsedIngress[]> {
  const byHost = new Map<string, ParsedIngress[]>()
  for (const parsed of nonCanaries) {
    for (const host of parsed.hosts) {
      const hostIngresses = byHost.get(host)
      const onHost = parsed.byHost?.get(host) ?? parsed
      if (hostIngresses === undefined) byHost.set(host, [onHost])
      else if (hostIngresses.at(-1) !== onHost) hostIngresses.push(onHost)
    }
  }
  return byHost
}

function newServer(host: string, root: LocationDraft, ingresses: readonly ParsedIngress[]): ServerDraft {
  return { host, locations: [root], ingresses, redirectsFromWww: false }
}

/** Returns the aliases of a server, without those that are hosts with a server of their own. */
export function effectiveAliases(server: ServerDraft, servers: ReadonlyMap<string, ServerDraft>): readonly string[] {
  return requestedAliases(server).names.filter((alias) => !isTakenByRules(alias, servers))
}

/** Returns the oldest Ingress of a server that has `server-alias`, and its aliases, normalized and sorted. */
export function requestedAliases(server: ServerDraft): {
  readonly aliasOwner: ParsedIngress | undefined
  readonly names: readonly string[]
} {
  const annotatedAliases = (parsed: ParsedIngress | undefined): readonly string[] =>
    parsed ? featureOf(parsed.features, serverAnnotations).aliases : []
  const aliasOwner = server.ingresses.find(
    (parsed) => annotatedAliases(parsed).length > 0 && !hasOnlyChallengeRules(parsed, server.host),
  )
  const names = annotatedAliases(aliasOwner)
    .flatMap(aliasPatterns)
    .map(({ name }) => name)
  return { aliasOwner, names: [...new Set(names)].sort() }
}

/** Adds an Ingress's paths to their servers, and its cookie affinity to their backends. */
function addRules(
  parsed: ParsedIngress,
  servers: ReadonlyMap<string, ServerDraft>,
  backends: ReadonlyMap<string, BackendDraft>,
  problems: Problem[],
): void {
  const affinitySettings = featureOf(parsed.features, affinity)
  const challengeHosts = challengeHostsOf(parsed)
  const namesOf = memoizeByIdentity((server: ServerDraft) => [server.host, ...effectiveAliases(server, servers)])
  for (const { host, location } of parsed.paths) {
    const server = servers.get(host) as ServerDraft
    const backend = backends.get(location.backend)
    if (backend === undefined) continue
    // An older canary Ingress uses the same Service and port, which reserves the backend for canary traffic.
    if (backend.isCanaryOnly) {
      problems.push(canaryConflictProblem(parsed, location.field, backend.name))
      continue
    }
    const isAdded = addLocation(server, challengeHosts.has(host) ? asChallenge(location) : location, problems)
    if (isAdded && asksForWwwRedirect(parsed.byHost?.get(host) ?? parsed, host)) server.redirectsFromWww = true
    backend.affinityMode ??= affinitySettings.mode
    if (affinitySettings.isOn) addAffinityPath(affinitySettings, backend, location.path, namesOf(server))
  }
}

function canaryConflictProblem(parsed: ParsedIngress, path: string, backend: string): Problem {
  return {
    code: 'NGX_CANARY',
    severity: 'error',
    object: parsed.ref,
    path,
    message: `the backend ${backend} belongs to an older canary Ingress`,
    fallback: 'this path is ignored',
    effect: 'ignored',
  }
}

/**
 * Returns a map from keys such as `Exact /api` to positions in the server's `locations`. Each server has one map, which
 * starts with the default `/` location and is updated by `addLocation`.
 */
const locationIndexesOf = memoizeByIdentity((_: ServerDraft) => new Map([['Prefix /', 0]]))

/**
 * Adds a location to a server and returns true, or reports a conflict if an earlier rule has the same path and type.
 */
function addLocation(server: ServerDraft, location: LocationDraft, problems: Problem[]): boolean {
  const { path, pathType } = location
  // ingress-nginx compares only with the first location of the same path. It can therefore write a duplicate
  // `location`, which makes every later reload fail. This keeps the first location of each path and type.
  const positions = locationIndexesOf(server)
  const key = `${pathType} ${path}`
  const position = positions.get(key)
  if (position === undefined) {
    positions.set(key, server.locations.length)
    server.locations.push(location)
    return true
  }
  const existing = server.locations[position] as LocationDraft
  // `isDefaultBackend` marks the `/` location that the server started with. A rule for `/` replaces it.
  if (existing.isDefaultBackend || (existing.isDropped && !location.isDropped)) {
    server.locations[position] = location
    return true
  }
  problems.push({
    code: 'NGX_CONFLICT',
    severity: 'warning',
    object: location.ingress ?? { kind: 'Ingress', name: '' },
    path: location.field,
    message: `${pathType} ${path} of ${server.host} belongs to the older Ingress ${existing.ingress?.namespace}/${existing.ingress?.name}`,
    fallback: 'this path is ignored',
    effect: 'ignored',
    ...(existing.ingress && { related: existing.ingress }),
  })
  return false
}

/** Records that the backend's affinity cookie is set on this path of these hosts. */
function addAffinityPath(
  affinitySettings: AffinitySettings,
  backend: BackendDraft,
  path: string,
  hosts: readonly string[],
): void {
  const locations = (backend.affinity?.locations ?? {}) as Record<string, string[]>
  for (const host of hosts) {
    if (Object.hasOwn(locations, host)) locations[host]?.push(path)
    else locations[host] = [path]
  }
  // COMPAT: the last Ingress decides the cookie's attributes (controller.go getBackendServers). This `mode` is a
  // placeholder, which is replaced with the backend's `affinityMode` when the draft is finished.
  backend.affinity = { ...affinitySettings.cookie, mode: 'balanced', locations }
}
