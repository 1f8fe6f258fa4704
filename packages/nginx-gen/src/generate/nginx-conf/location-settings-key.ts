// Computes the key under which location.ts caches the *settings* of a location: the directives that its annotations
// produce. A *family* is a group of related annotations, and a location's `features` are the parsed values of each
// family. Locations with the same `features` and the same key share their settings.

import { substituteBackendPrefix } from '../../read/annotations/default-backend.ts'
import { rewrite } from '../../read/annotations/rewrite.ts'
import { hasLua } from '../../read/flags/form.ts'
import { featureOf } from '../../read/model/annotation.ts'
import { defaultBackendName } from '../../read/model/backend.ts'
import type { Location } from '../../read/model/location.ts'
import type { Server } from '../../read/model/server.ts'
import type { RenderModel, SettingsKey } from './render-model.ts'

const keyFlags = {
  skipsTlsRedirect: 1,
  skipsAuth: 2,
  isBuiltIn: 4,
  usesDefaultBackend: 8,
  usesCustomDefaultBackend: 16,
}

/**
 * Returns the cache key for a location's settings. It covers everything that the families read from the location and
 * its server, apart from their own values. The common case is a number of bit flags, which is cheaper than a string
 * when there are thousands of hosts with several locations each.
 */
export function settingsKeyOf({ route, features }: Location, server: Server, { model }: RenderModel): SettingsKey {
  const { settings, options } = model
  let flags = 0
  if (startsWithAny(route.path, settings['no-tls-redirect-locations'])) flags |= keyFlags.skipsTlsRedirect
  if (startsWithAny(route.path, settings['no-auth-locations'])) flags |= keyFlags.skipsAuth
  if (route.ingress === undefined) flags |= keyFlags.isBuiltIn
  if (route.backend === defaultBackendName) flags |= keyFlags.usesDefaultBackend
  if (route.backend.startsWith(substituteBackendPrefix)) flags |= keyFlags.usesCustomDefaultBackend
  const hasRewriteTarget = featureOf(features, rewrite).target !== undefined
  // Without Lua, directives name the backend, and an extension's families may read anything. The key must then include
  // the host, path and backend.
  const dependsOnRoute = !hasLua(options) || options.extraFamilies.length > 0
  // These host-wide settings also affect the directives of each location.
  const dependsOnServer = (server.clientAuth ?? server.proxyTls ?? server.snippet) !== undefined
  const needsStringKey = hasRewriteTarget || dependsOnServer || dependsOnRoute
  if (!needsStringKey) return flags
  const rewriteKey = hasRewriteTarget ? `${route.match} ${route.path} ${route.rulePath}` : ''
  const serverKey = dependsOnServer ? JSON.stringify([server.clientAuth, server.proxyTls, server.snippet]) : ''
  const routeKey = dependsOnRoute ? `${server.host} ${route.match} ${route.path} ${route.backend}` : ''
  return `${flags}|${rewriteKey}|${serverKey}|${routeKey}`
}

function startsWithAny(path: string, prefixes: readonly string[]): boolean {
  for (const prefix of prefixes) if (path.startsWith(prefix)) return true
  return false
}
