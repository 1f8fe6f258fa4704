// Splits a location in two, so that its route can change without a reload. The route entry goes into the routing table.
// Used for both Ingress paths and Gateway API rules.

import { escapePath } from '../../../language/encoding/escape-path.ts'
import type { ConfigNode, TextArgument } from '../../../language/syntax/node.ts'
import { regexLiteralPrefix } from '../../../language/values/literal-start.ts'
import { renderServerProxyTls } from '../../../read/annotations/proxy-tls.ts'
import type { Location } from '../../../read/model/location.ts'
import type { Server } from '../../../read/model/server.ts'
import { routeVariables } from '../../nginx-conf/location.ts'
import type { RenderedSettings, RenderModel } from '../../nginx-conf/render-model.ts'
import type { PathPattern, RouteEntry } from '../table/route.ts'
import { parseTemplate } from '../table/template.ts'
import { type SettingsClass, type SplitSettings, splitSettings } from './settings-class.ts'

/**
 * A location, split into its route entry and its settings class. `data` has the settings that Lua applies, such as
 * source ranges and timeouts.
 */
export interface SplitLocation extends Pick<SplitSettings, 'data'> {
  readonly route: RouteEntry
  readonly settingsClass: SettingsClass
  /** The settings before the split. They include the redirects that apply to the whole host. */
  readonly settings: RenderedSettings
}

/** A cached `splitSettings`. Many locations share the same settings object. */
export type SettingsSplitter = (settings: RenderedSettings) => SplitSettings

/**
 * Creates a `SettingsSplitter`. `enclosingDirectives` are those of the `http` and `server` blocks, from which a
 * location may inherit `client_max_body_size`.
 */
export function createSettingsSplitter(enclosingDirectives: readonly ConfigNode[]): SettingsSplitter {
  const cache = new WeakMap<RenderedSettings, SplitSettings>()
  return (settings) => {
    const split = cache.get(settings) ?? splitSettings(settings, enclosingDirectives)
    cache.set(settings, split)
    return split
  }
}

/** Splits one location of a server. `locationSettings` contains the location's rendered settings. */
export function splitLocation(
  location: Location,
  locationSettings: RenderedSettings,
  server: Server,
  render: RenderModel,
  splitSettingsCached: SettingsSplitter,
): SplitLocation {
  const settings = withServerProxyTls(locationSettings, server, render)
  const split = splitSettingsCached(settings)
  return { settings, settingsClass: split.settingsClass, data: split.data, route: buildRouteEntry(location, split) }
}

// Copies the server's backend TLS directives into the location unless it sets them itself, because the host has no
// server block to inherit them from.
function withServerProxyTls(settings: RenderedSettings, { proxyTls }: Server, render: RenderModel): RenderedSettings {
  if (proxyTls === undefined) return settings
  const ownNames = new Set(settings.body.map((node) => ('name' in node ? node.name : '')))
  const inherited = renderServerProxyTls(proxyTls, render.filePath).filter(
    (node) => node.kind === 'directive' && !ownNames.has(node.name),
  )
  return { ...settings, body: [...inherited, ...settings.body] }
}

/**
 * Describes a regex location for the router. `routeIndex` is its position in the host's list of routes. `start` is the
 * regex's literal prefix, with which the router rules out most URIs without running the regex.
 */
export function toPathPattern({ route }: Location, routeIndex: number): PathPattern {
  return { start: regexLiteralPrefix(route.path), pattern: `^${route.path}`, route: routeIndex }
}

function buildRouteEntry(
  { route, denied }: Location,
  { settingsClass: { name, maxBodyBytes }, perRouteArguments, data }: SplitSettings,
): RouteEntry {
  // The nginx variables that the router sets, as alternating names and values. The first ones identify the route for
  // logs and metrics, such as `namespace` and `ingress_name`.
  const set: string[] = []
  for (const { name: variable, valueFor } of routeVariables) set.push(variable, valueFor(route))
  // The settings class reads the `perRouteArguments` from variables. Constants go into `set`. Templates go into
  // `fill`, and are expanded per request: they refer to other variables, or to capture groups of the regex `pattern`.
  for (const { variable, text } of perRouteArguments) if (!isTemplate(text)) set.push(variable, text.text)
  const templates = perRouteArguments.filter(({ text }) => isTemplate(text))
  const pattern = templates.find((template) => template.pattern !== undefined)?.pattern
  // nginx redirects `/app` to `/app/` only if the location `/app/` proxies requests, which a denied location does not.
  const endsInSlash = route.match !== 'regex' && route.path.endsWith('/')
  const redirectsToSlash = endsInSlash && denied === undefined
  const entry: { -readonly [Key in keyof RouteEntry]: RouteEntry[Key] } = { class: name, set }
  if (templates.length > 0)
    entry.fill = templates.map(({ variable, text }) => ({ variable, parts: parseTemplate(text.text) }))
  if (pattern !== undefined) entry.pattern = pattern
  // `data` is a separate routing table entry, with the route's source ranges, CORS origins and timeouts.
  if (data !== undefined) entry.data = data.key
  // As in `client_max_body_size`, 0 means no limit.
  if (maxBodyBytes !== 0) entry.maxBody = maxBodyBytes
  if (redirectsToSlash && route.path !== '/') entry.slash = escapePath(route.path)
  return entry
}

function isTemplate({ kind, text }: TextArgument): boolean {
  return kind === 'interpolated' && text.includes('$')
}
