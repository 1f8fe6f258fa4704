// The listeners and rules of Gateways as entries of the routing table, with the settings classes that they enter.

import type { ObjectRef } from '@kubewire/kube-model'
import {
  compareMatches,
  hostnamesIntersect,
  type ResolvedListener,
  type ResolvedMatch,
  type ResolvedRoute,
  type ResolvedRule,
  type RuleTarget,
  type ServiceBackend,
  type ValueMatch,
} from '@kubewire/kube-model/gateway'
import { rewrite } from '../annotations/rewrite.ts'
import { featureOf } from '../model/annotation.ts'
import {
  caBundleFile,
  extensionKey,
  type GatewayModel,
  type GatewayPort,
  gatewayBackendName,
  socketName,
  wholeMatch,
} from '../model/gateway.ts'
import type { FeatureValues, Route } from '../model/location.ts'
import { isSameList } from '../model/once-per-object.ts'
import type { RenderModel } from '../render/render-model.ts'
import { actionOf, quoteRegex, unlessEmpty } from './gateway-action.ts'
import { commonTransports, createTargetSplitter, mirrorSlots, type SplitTarget } from './gateway-class.ts'
import {
  listenerKey,
  type MatchEntry,
  rulesEntry,
  rulesKey,
  type TargetEntry,
  type ValueEntry,
} from './gateway-entry.ts'
import type { SettingsClass } from './settings-class.ts'
import type { SplitOnce } from './split.ts'
import { withoutEmptyPaths } from './table.ts'

/** The Gateway API part of a table. */
export interface GatewayTable {
  readonly entries: ReadonlyMap<string, string>
  readonly classes: readonly SettingsClass[]
}

interface RenderedRules {
  /** What it was rendered from. */
  readonly inputs: readonly unknown[]
  readonly text: string
  readonly classes: ReadonlySet<SettingsClass>
}

interface RulesContext {
  readonly gateway: GatewayModel
  readonly port: GatewayPort
  readonly render: RenderModel
  readonly split: SplitTarget
}

/** Creates a renderer that keeps the entries whose rules have not changed. */
export function createGatewayTable(render: RenderModel, splitOnce: SplitOnce): (gateway: GatewayModel) => GatewayTable {
  const split = createTargetSplitter(render, splitOnce)
  let known = new Map<string, RenderedRules>()
  return (gateway) => {
    const entries = new Map<string, string>()
    const rendered = new Map<string, RenderedRules>()
    const anyRoute = routeOf({ kind: 'HTTPRoute', name: '' }, { pathType: 'PathPrefix', path: '' }, undefined, false)
    const classes = new Set(
      commonTransports.map((transport) => split(anyRoute, featuresOf(gateway, ''), transport).settingsClass),
    )
    for (const port of gateway.ports) {
      for (const listener of port.listeners) {
        entries.set(
          listenerKey(socketName(port), listener.hostname),
          JSON.stringify({ name: listener.hostname, port: listener.object.port }),
        )
        for (const [hostname, routes] of routesByHostname(listener)) {
          const key = rulesKey(socketName(port), listener.hostname, hostname)
          const inputs = [gateway.features, gateway.denied, port.clientPairFile, ...routes.map(({ rules }) => rules)]
          const before = known.get(key)
          const rules =
            before !== undefined && isSameList(before.inputs, inputs)
              ? before
              : { inputs, ...renderRules(hostname, routes, { gateway, port, render, split }) }
          rendered.set(key, rules)
          entries.set(key, rules.text)
          for (const one of rules.classes) classes.add(one)
        }
      }
    }
    known = rendered
    return { entries, classes: [...new Map([...classes].map((one) => [one.name, one])).values()] }
  }
}

// Precedence goes by the hostname as the route writes it, not by its intersection with the listener's.
function routesByHostname({ hostname, routes }: ResolvedListener): ReadonlyMap<string, readonly ResolvedRoute[]> {
  const byName = new Map<string, ResolvedRoute[]>()
  for (const route of routes) {
    for (const name of route.hostnames.filter((one) => hostnamesIntersect(one, hostname))) {
      if (!byName.has(name)) byName.set(name, [])
      byName.get(name)?.push(route)
    }
  }
  return byName
}

function renderRules(
  name: string,
  routes: readonly ResolvedRoute[],
  context: RulesContext,
): Omit<RenderedRules, 'inputs'> {
  const classes = new Set<SettingsClass>()
  const matches = routes
    .flatMap(({ ref, rules }) => rules.flatMap((rule) => rule.matches.map((match) => ({ ref, rule, match }))))
    .sort((a, b) => compareMatches(a.match, b.match))
    .map(
      ({ ref, rule, match }): MatchEntry => ({
        ...conditionsOf(match),
        source: [ref.kind, ref.namespace ?? '', ref.name, rule.index],
        targets: rule.targets.map((target) => {
          const { entry, settingsClass } = renderTarget(ref, rule, match, target, context)
          classes.add(settingsClass)
          return entry
        }),
      }),
    )
  return { classes, text: JSON.stringify(withoutEmptyPaths(rulesEntry(name, matches))) }
}

function conditionsOf({
  pathType,
  path,
  pathSuffix,
  method,
  headers,
  queryParams,
}: ResolvedMatch): Omit<MatchEntry, 'source' | 'targets'> {
  const entryOf = ({ type, name, value }: ValueMatch): ValueEntry =>
    type === 'RegularExpression' ? { name, pattern: wholeMatch(value) } : { name, value }
  return {
    ...(pathType === 'Exact'
      ? { exact: path }
      : pathType === 'PathPrefix'
        ? { prefix: path }
        : { pattern: wholeMatch(path) }),
    suffix: pathSuffix,
    method,
    headers: unlessEmpty(headers.map(entryOf)),
    query: unlessEmpty(queryParams.map(entryOf)),
  }
}

function renderTarget(
  ref: ObjectRef,
  rule: ResolvedRule,
  match: ResolvedMatch,
  target: RuleTarget,
  { gateway, port, render, split }: RulesContext,
): { readonly entry: TargetEntry; readonly settingsClass: SettingsClass } {
  const { backend, filters, weight } = target
  const features = featuresOf(gateway, extensionKey(ref.namespace, filters.extensions))
  const action =
    gateway.denied === undefined ? actionOf(rule, target, ref.kind === 'GRPCRoute', render.headers) : { status: 503 }
  const tls = backend?.tls
  const { route, settingsClass } = split(
    routeOf(ref, match, backend, featureOf(features, rewrite).target !== undefined),
    features,
    {
      isHttp2: backend?.isHttp2 ?? false,
      hasAction: action !== undefined,
      mirrorSlots: mirrorSlots(action?.mirrors?.length ?? 0),
      retryCodes: action?.retries === undefined ? undefined : (rule.retry?.codes ?? []),
      tls: tls && {
        hostname: tls.hostname,
        caFile: tls.caBundles.length === 0 ? undefined : caBundleFile(tls.caBundles).name,
        pairFile: port.clientPairFile,
      },
    },
  )
  return { settingsClass, entry: { ...route, weight, backend: backend && gatewayBackendName(backend), action } }
}

function featuresOf({ features }: GatewayModel, key: string): FeatureValues {
  return features[key] as FeatureValues
}

/** A match as the annotation families see it. `rewrite-target` reads the path as a regex. */
function routeOf(
  source: ObjectRef,
  { pathType, path }: Pick<ResolvedMatch, 'pathType' | 'path'>,
  backend: ServiceBackend | undefined,
  isRewritten: boolean,
): Route {
  const isRegex = pathType === 'RegularExpression'
  return {
    match: isRegex || isRewritten ? 'regex' : 'prefix',
    path: isRegex ? wholeMatch(path) : isRewritten ? `^${quoteRegex(path)}` : path,
    rulePath: path || '/',
    pathType: pathType === 'Exact' ? 'Exact' : 'Prefix',
    backend: backend === undefined ? '' : gatewayBackendName(backend),
    ingress: source,
    serviceName: backend?.service.metadata?.name ?? '',
    servicePort: String(backend?.port.port ?? ''),
  }
}
