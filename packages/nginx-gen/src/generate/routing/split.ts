// A location as its route and its settings: the route is data for the router, the settings are a class.

import { escapePath } from '../../language/encoding/escape-path.ts'
import type { ConfigNode, TextArgument } from '../../language/syntax/node.ts'
import { literalStart } from '../../language/values/literal-start.ts'
import { renderServerProxyTls } from '../../read/annotations/proxy-tls.ts'
import type { Location } from '../../read/model/location.ts'
import type { Server } from '../../read/model/server.ts'
import { routeVariables } from '../nginx-conf/location.ts'
import type { RenderedSettings, RenderModel } from '../nginx-conf/render-model.ts'
import type { PathPattern, RouteEntry } from './route.ts'
import { type SettingsClass, type SplitSettings, splitSettings } from './settings-class.ts'
import { parseTemplate } from './template.ts'

/** A location of a routed host. */
export interface SplitLocation extends Pick<SplitSettings, 'data'> {
  readonly route: RouteEntry
  readonly settingsClass: SettingsClass
  /** What the location needs of its whole host. */
  readonly settings: RenderedSettings
}

/** Splits settings once: many locations hold the same object. */
export type SplitOnce = (settings: RenderedSettings) => SplitSettings

/** A splitter that remembers; `outer` is what http and the server say about bodies. */
export function createSplitter(outer: readonly ConfigNode[]): SplitOnce {
  const known = new WeakMap<RenderedSettings, SplitSettings>()
  return (settings) => {
    const found = known.get(settings) ?? splitSettings(settings, outer)
    known.set(settings, found)
    return found
  }
}

/** Splits one location of a server, whose settings are known. */
export function splitLocation(
  location: Location,
  own: RenderedSettings,
  server: Server,
  render: RenderModel,
  splitOnce: SplitOnce,
): SplitLocation {
  const settings = withServerSettings(own, server, render)
  const split = splitOnce(settings)
  return { settings, settingsClass: split.settingsClass, data: split.data, route: routeOf(location, split) }
}

// What a server block would say for all its locations, as far as they do not say it themselves.
function withServerSettings(settings: RenderedSettings, { proxyTls }: Server, render: RenderModel): RenderedSettings {
  if (proxyTls === undefined) return settings
  const own = new Set(settings.body.map((node) => ('name' in node ? node.name : '')))
  const inherited = renderServerProxyTls(proxyTls, render.filePath).filter(
    (node) => node.kind === 'directive' && !own.has(node.name),
  )
  return { ...settings, body: [...inherited, ...settings.body] }
}

/** The expression of a location that has one. */
export function patternOf({ route }: Location, at: number): PathPattern {
  return { start: literalStart(route.path), pattern: `^${route.path}`, route: at }
}

function routeOf(
  { route, denied }: Location,
  { settingsClass: { name, maxBodyBytes }, carried, data }: SplitSettings,
): RouteEntry {
  const set: string[] = []
  for (const { name: variable, of } of routeVariables) set.push(variable, of(route))
  for (const { variable, text } of carried) if (!isTemplate(text)) set.push(variable, text.text)
  const filled = carried.filter(({ text }) => isTemplate(text))
  const pattern = filled.find((one) => one.pattern !== undefined)?.pattern
  // nginx sends a URI to the path with a slash at the end where the location proxies.
  const hasSlash = route.match !== 'regex' && route.path.endsWith('/') && denied === undefined
  const entry: { -readonly [Key in keyof RouteEntry]: RouteEntry[Key] } = { class: name, set }
  if (filled.length > 0)
    entry.fill = filled.map(({ variable, text }) => ({ variable, parts: parseTemplate(text.text) }))
  if (pattern !== undefined) entry.pattern = pattern
  if (data !== undefined) entry.data = data.key
  if (maxBodyBytes !== 0) entry.maxBody = maxBodyBytes
  if (hasSlash && route.path !== '/') entry.slash = escapePath(route.path)
  return entry
}

function isTemplate({ kind, text }: TextArgument): boolean {
  return kind === 'interpolated' && text.includes('$')
}
