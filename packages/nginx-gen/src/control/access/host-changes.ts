// Compares the access checks (source ranges, authentication, client certificates) that an Ingress should have with
// those that nginx applies now. The result decides which paths are denied while a reload fails, and whether the last
// good version of a rejected Ingress is safe to serve.
//
// "Running" is the configuration that nginx has loaded, and "wanted" the one that the next reload would load. The
// `features` of a location or Ingress are its parsed annotations. `denied` is set if an invalid annotation makes it
// reject every request.

import { deepEqual, type ObjectRef } from '@kubewire/kube-model'
import { regexLiteralPrefix } from '../../language/values/literal-start.ts'
import { compilePattern } from '../../language/values/pattern.ts'
import { clientCertificates } from '../../read/annotations/client-certificates.ts'
import { snippets } from '../../read/annotations/snippets.ts'
import { sslRedirect, sslRedirectMode } from '../../read/annotations/ssl-redirect.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import { featureOf } from '../../read/model/annotation.ts'
import type { Location, Route } from '../../read/model/location.ts'
import type { Server } from '../../read/model/server.ts'
import { type DeclaredProtection, listDeclaredProtections } from '../../read/protections/declared.ts'
import { readProtections } from '../../read/protections/path-protections.ts'
import { accessCheckKinds } from '../../read/protections/sources.ts'
import type { ParsedIngress, ReadContext } from '../../read/translate/drafts.ts'
import {
  type HasAnnotation,
  type SettingsPair,
  withoutInheritedChanges,
  withPlaceholderChecks,
} from './inherited-checks.ts'
import { type AccessChange, addsProtection, compareAccess, openAccess, type PathAccess } from './path-access.ts'

/**
 * Returns one result for each location of `wanted`, in order: how its access checks change, or `undefined` if they do
 * not change or nginx already denies the path. `running` is the server that receives the host's requests now, and
 * `settings` has the running and wanted versions of the controller's main ConfigMap.
 */
export function compareHostAccess(
  running: Server | undefined,
  wanted: Server,
  settings: SettingsPair,
  annotationsOfIngress: (ingress: ObjectRef | undefined) => HasAnnotation,
): readonly (AccessChange | undefined)[] {
  const findRunning = createLocationFinder(running?.locations ?? [])
  return wanted.locations.map((location) => {
    const previous = findRunning(location.route)
    // A path that nginx already denies is safe until the reload.
    if (previous?.denied !== undefined || running?.clientAuth?.kind === 'denied') return undefined
    const hasAnnotation = annotationsOfIngress(location.route.ingress)
    const before = running && previous ? locationAccess(previous, running, settings.running) : openAccess
    // Both sides use the running settings, so that a change of the main ConfigMap alone causes no difference.
    const access = locationAccess(location, wanted, settings.running)
    // A location that denies all requests has no parsed checks, so infer them from the names of its annotations.
    const after = location.denied === undefined ? access : withPlaceholderChecks(access, hasAnnotation)
    const isSameIngress = previous !== undefined && deepEqual(previous.route.ingress, location.route.ingress)
    // Ignore changes that the location only inherits from the main ConfigMap.
    return compareAccess(before, withoutInheritedChanges(before, after, hasAnnotation, settings, isSameIngress))
  })
}

/**
 * Reports whether the new version of an Ingress adds a kind of check that rejects clients which the old version admits.
 * Always false for a canary.
 */
export function addsAccessCheck(previous: ParsedIngress, current: ParsedIngress, context: ReadContext): boolean {
  if (current.isCanary) return false
  const before = listDeclaredProtections(previous.ingress, context)
  // A typo can move an existing check into a block.
  const after = listDeclaredProtections(current.ingress, context).filter(
    ({ kind, directive }) => kind !== 'nested' || !before.some((existing) => existing.directive === directive),
  )
  return addsProtection(compareAccess(versionAccess(previous, before, context), versionAccess(current, after, context)))
}

/** Returns the parsed checks of a version, with a placeholder for each certain protection, which may not have parsed. */
function versionAccess(
  { features, denialReason }: ParsedIngress,
  declared: readonly DeclaredProtection[],
  { settings }: ReadContext,
): PathAccess {
  const server = { clientAuth: featureOf(features, clientCertificates), snippet: featureOf(features, snippets).server }
  // The annotations apply to all paths of the Ingress, so `/` stands for any of them.
  const access = readProtections({ features, path: '/', server }, settings)
  const kinds = declared.filter(({ isCertain }) => isCertain).map(({ kind }) => kind)
  const placeholders = (isOfAccessPhase: boolean): object =>
    Object.fromEntries(
      kinds
        .filter((kind) => accessCheckKinds.some((one) => one === kind) === isOfAccessPhase)
        .map((kind) => [kind, kind]),
    )
  return {
    ...access,
    checks: { ...access.checks, ...placeholders(true) },
    mandatoryChecks: { ...access.mandatoryChecks, ...placeholders(false) },
    allowlistAdmitsAll: access.allowlistAdmitsAll && !kinds.includes('allowlist'),
    satisfiesAny: access.satisfiesAny && denialReason === undefined,
  }
}

/**
 * Returns the access checks of a location. If it redirects plain HTTP to HTTPS, its client certificate check covers all
 * requests.
 */
function locationAccess({ features, route }: Location, server: Server, settings: Settings): PathAccess {
  const access = readProtections({ features, path: route.path, server }, settings)
  const mode = sslRedirectMode(featureOf(features, sslRedirect), route.path, settings)
  // The mode `tls` redirects only if the host has a certificate.
  const redirects = mode === 'always' || (mode === 'tls' && server.certificate !== undefined)
  return redirects ? { ...access, exemptsHttpFromClientCert: false } : access
}

/**
 * Creates a function that finds the running location for a wanted route: the one with the same path, or else the one
 * that serves a request for the new path now. A regex such as `/api/(.*)` is looked up by its literal start, `/api/`.
 */
function createLocationFinder(locations: readonly Location[]): (route: Route) => Location | undefined {
  const byPath = new Map(locations.map((location) => [`${location.route.match} ${location.route.path}`, location]))
  const byRulePath = new Map(locations.map((location) => [location.route.rulePath, location]))
  // The regex locations of an Ingress are written with `~*`.
  const ignoresCase = true
  return ({ match, path, rulePath }) => {
    // `rulePath` is the path as written in the Ingress, which stays the same when a host's paths become regexes.
    const withSamePath = byPath.get(`${match} ${path}`) ?? (match === 'regex' ? byRulePath.get(rulePath) : undefined)
    if (withSamePath !== undefined) return withSamePath
    const uri = match === 'regex' ? regexLiteralPrefix(path) || '/' : path
    // Locations are sorted longest path first, so the first match is the most specific.
    return locations.find(({ route }) => {
      if (route.match === 'regex') return compilePattern(`^${route.path}`, ignoresCase)?.test(uri)
      return route.match === 'prefix' && uri.startsWith(route.path)
    })
  }
}
