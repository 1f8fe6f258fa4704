// Turns Ingresses into nginx servers incrementally, so that a change recomputes only the affected hosts.
//
// The work is divided into *stages*. A stage is a function that runs once for each key, and puts its results into
// tables. The computation for one key is a *cell*. A cell runs again when its key is added to the stage's `dirtyKeys` set,
// or when a table value that it has read changes, unless it read the value with `getAllUntracked`. A stage or table with only one
// value uses the key `''`.
//
// Ingresses that can affect each other, for example because they share a host, form a *group*. Each group is translated
// alone. Most hosts then become entries of the *routing table*, which nginx's Lua router reads from shared memory, so
// they can change without a reload. A group that needs a server block, for example for a `server-snippet`, goes into
// the *base configuration* (nginx.conf) instead.

import { compareText, deepEqual, objectKey, type Problem } from '@kubewire/kube-model'
import { indexIngressHosts } from '../../generate/routing/gateway-problems.ts'
import { createNeedsListing, namesOfHosts, serverBlockPatterns } from '../../generate/routing/listed-names.ts'
import { whyNoRouter, wwwRedirectsNeedBlocks } from '../../generate/routing/plan-hosts.ts'
import { buildRoutingTable } from '../../generate/routing/routing.ts'
import { errorHandling } from '../../read/annotations/default-backend.ts'
import { serverAnnotations } from '../../read/annotations/server.ts'
import { hasRoutingTable } from '../../read/flags/form.ts'
import { featureOf } from '../../read/model/annotation.ts'
import { type Backend, defaultBackendName } from '../../read/model/backend.ts'
import type { Model } from '../../read/model/model.ts'
import { memoizeByIdentity } from '../../read/model/once-per-object.ts'
import { catchAllHost, type Server, type ServerNamePattern } from '../../read/model/server.ts'
import { finishBackend } from '../../read/translate/backends.ts'
import type { ParsedIngress } from '../../read/translate/drafts.ts'
import { buildModelFromParts, type TranslatedHosts, translateHosts } from '../../read/translate/model-parts.ts'
import { compareIngresses, ingressSortKey } from '../../read/translate/select.ts'
import type { PipelineStage, PipelineTable } from '../graph/graph.ts'
import { diagnoseServicePorts } from './diagnostics.ts'
import { IngressGroups } from './ingress-groups.ts'
import type { StageContext } from './stage-parts.ts'

/** The cluster-wide properties that decide whether a host can be served from the routing table. */
export interface HostLayout {
  /** Whether there is a routing table. Without one, every host gets a server block. */
  readonly usesRoutingTable: boolean
  /** The wildcard and regex names of server blocks. They could capture requests for hosts in the routing table. */
  readonly serverNamePatterns: readonly ServerNamePattern[]
  /** Whether a wildcard host uses SSL passthrough. Every group then goes into the base configuration. */
  readonly hasWildcardPassthrough: boolean
}

/**
 * Returns a test for whether a host name must be listed in the `server_name` of the Lua router's server block, so that
 * no wildcard or regex server block captures it. The test is cached for each layout.
 */
export const serverNameListingTestOf: (layout: HostLayout) => (name: ServerNamePattern) => boolean = memoizeByIdentity(
  ({ serverNamePatterns }: HostLayout) => createNeedsListing(serverNamePatterns),
)

/** A translated group: its Ingresses, servers and `from-to-www-redirect` redirects. */
interface TranslatedGroup extends TranslatedHosts {
  /** The servers whose own settings require a server block. */
  readonly serversNeedingBlocks: readonly Server[]
  /**
   * The group's routing table entries and the named locations that they use. `undefined` if the group itself needs the
   * base configuration, whatever the `HostLayout`.
   */
  readonly routingTable: ReturnType<typeof buildRoutingTable> | undefined
}

/** The stages and tables that later stages and `Pipeline` use. */
export interface IngressStages {
  readonly layoutStage: PipelineStage
  readonly groups: IngressGroups
  readonly hostLayout: PipelineTable<HostLayout>
  /** Merges the hosts of all groups, or of only those in the base configuration. */
  mergeHosts(which: 'all' | 'base-config'): TranslatedHosts
  /** Returns the hosts of the group that contains an Ingress (`namespace/name`). */
  hostsOfGroup(ingress: string): TranslatedHosts | undefined
}

/**
 * A placeholder for the default backend. The real one has its own cell, so that a change to it does not recompute every
 * group.
 */
const placeholderBackend: Backend = {
  name: defaultBackendName,
  service: undefined,
  port: '',
  endpoints: [],
  alternatives: [],
  balancing: { kind: 'round-robin' },
  affinity: undefined,
  canary: undefined,
}

/** Adds the stages `regroup`, `groups`, `layout` and `placement` to the graph. */
export function addIngressStages(parts: StageContext): IngressStages {
  const { graph, outputs, settings } = parts
  const groups = new IngressGroups(() => settings().context.options.annotationsPrefix)
  // The Ingresses that have changed since `regroup` last ran. `undefined` means removed.
  const changedIngresses = new Map<string, ParsedIngress | undefined>()
  // All groups, by group name.
  const translatedGroups = graph.table<TranslatedGroup>({ onChange: (key) => placementStage.dirtyKeys.add(key) })
  // The groups that influence the layout. They have their own table, so that other groups do not rerun `layout`.
  const layoutGroups = graph.table<TranslatedGroup>()
  const hostLayout = graph.table<HostLayout>({ isEqual: deepEqual })
  // The groups that go into nginx.conf.
  const baseConfigGroups = graph.table<TranslatedGroup>()

  // Called when an Ingress to translate is added, changed or removed.
  outputs.onIngressToTranslate = (key, chosen) => {
    changedIngresses.set(key, chosen?.parsed)
    regroupStage.dirtyKeys.add('')
  }
  // Assigns the changed Ingresses to groups, and schedules the translation of each affected group.
  const regroupStage = graph.stage('regroup', () => {
    for (const group of groups.update(changedIngresses)) groupStage.dirtyKeys.add(group)
    changedIngresses.clear()
  })
  const groupStage = graph.stage('groups', (key) => {
    const members = groups.members(key)
    if (members.length === 0) return
    // `catchAllHost` is the host of rules that name none.
    const hasCatchAll = members.some((member) => groups.hostsOf(member).includes(catchAllHost))
    const group = translateGroup(members, hasCatchAll, parts)
    translatedGroups.put(key, group)
    if (group.serversNeedingBlocks.length > 0 || hasWildcardPassthrough(group)) layoutGroups.put(key, group)
  })
  // Computes the `HostLayout` from the settings and from all servers that need a server block.
  const layoutStage = graph.stage('layout', () => {
    const { baseModel, configForm, buildRouting } = settings()
    const builtIn = builtInHosts().servers.map(({ server }) => server)
    // `inspectServer` gives a `whyServerBlock` for a server that needs a server block.
    const blocks = [
      ...builtIn.filter((server) => buildRouting(baseModel).inspectServer(server).whyServerBlock !== undefined),
      ...layoutGroups.values().flatMap((group) => group.serversNeedingBlocks),
    ]
    hostLayout.put('', {
      usesRoutingTable: hasRoutingTable(configForm) && whyNoRouter(baseModel) === undefined,
      serverNamePatterns: serverBlockPatterns(blocks).toSorted((a, b) => compareText(a.name, b.name)),
      hasWildcardPassthrough: layoutGroups.values().some(hasWildcardPassthrough),
    })
  })
  // Puts each group either into the base configuration or into the routing table.
  const placementStage = graph.stage('placement', (key) => {
    const [group] = translatedGroups.getAllUntracked(key)
    if (group === undefined) return
    const currentLayout = hostLayout.get('')
    if (currentLayout === undefined) return
    const isEveryGroupInBaseConfig = !currentLayout.usesRoutingTable || currentLayout.hasWildcardPassthrough
    if (isEveryGroupInBaseConfig || group.routingTable === undefined) {
      baseConfigGroups.put(key, group)
      return
    }
    outputs.putRoutingEntries(group.routingTable.routingTable, group.routingTable.usedSettingsClasses.values())
    const names = namesOfHosts(
      group.servers.map(({ server }) => server),
      group.redirects.map(({ redirect }) => redirect),
    )
    outputs.putListedServerNames(names, serverNameListingTestOf(currentLayout))
  })

  // Translating no Ingresses yields only the built-in catch-all server.
  const builtInHosts = (): TranslatedHosts =>
    translateHosts(
      [],
      settings(),
      { defaultBackend: placeholderBackend, endpointSlicesOf: () => [] },
      /* problems */ [],
    )
  const mergeHosts = (which: 'all' | 'base-config'): TranslatedHosts => {
    const selected = (which === 'all' ? translatedGroups : baseConfigGroups).values()
    const servers = selected.flatMap((group) => group.servers)
    if (!servers.some(({ server }) => server.host === catchAllHost)) servers.push(...builtInHosts().servers)
    return {
      ingresses: selected.flatMap((group) => group.ingresses).sort(byAge),
      servers: servers.sort((a, b) => compareText(a.server.host, b.server.host)),
      redirects: selected.flatMap((group) => group.redirects).sort((a, b) => compareText(a.redirect.to, b.redirect.to)),
    }
  }
  const hostsOfGroup = (ingress: string): TranslatedHosts | undefined =>
    translatedGroups.getAllUntracked(groups.groupOf(ingress) ?? '')[0]
  return { layoutStage, groups, hostLayout, mergeHosts, hostsOfGroup }
}

function byAge(a: ParsedIngress, b: ParsedIngress): number {
  return compareIngresses(a.ingress, b.ingress)
}

function hasWildcardPassthrough({ servers }: TranslatedGroup): boolean {
  return servers.some(({ server }) => server.passthrough !== undefined && server.host.startsWith('*'))
}

/**
 * Translates one group, publishes its backends, certificates and regexes, and decides whether it needs the base
 * configuration.
 */
function translateGroup(
  members: readonly ParsedIngress[],
  hasCatchAll: boolean,
  { outputs, settings }: StageContext,
): TranslatedGroup {
  const pipelineSettings = settings()
  // Only the `default-backend` annotation and SSL passthrough need endpoints during translation. Other groups do not
  // read them, so an endpoint change recomputes only the backend's cell.
  const needsEndpoints = members.some(
    ({ features }) =>
      featureOf(features, errorHandling).service !== undefined || featureOf(features, serverAnnotations).passthrough,
  )
  const problems: Problem[] = []
  const endpointSlicesOf = needsEndpoints ? pipelineSettings.slicesOf : () => []
  const hosts = translateHosts(
    members.toSorted(byAge),
    pipelineSettings,
    { defaultBackend: placeholderBackend, endpointSlicesOf },
    problems,
  )
  const { backends, ingresses, redirects } = hosts
  // Every translation yields a catch-all server. Keep it only in the group that has an Ingress without a host.
  const servers = hosts.servers.filter(({ server }) => hasCatchAll || server.host !== catchAllHost)
  const model = buildModelFromParts(pipelineSettings, { ingresses, servers, redirects })
  outputs.putProblems(problems)
  for (const member of ingresses) outputs.putDiagnostics(diagnoseServicePorts(member, pipelineSettings.context))
  outputs.putCertificatesAndFiles(model)
  for (const [name, draft] of backends) {
    // `origin` describes the Ingress that sets the backend's load balancing: its age, and whether it names the backend
    // in `spec.defaultBackend`.
    const origin = draft.settingsOrigin && {
      isFromDefaultBackend: draft.settingsOrigin.isFromDefaultBackend,
      ...ingressSortKey(draft.settingsOrigin.ingress),
    }
    if (name !== defaultBackendName)
      outputs.backendDefinitions.put(name, {
        backend: finishBackend(draft),
        origin,
        hasResolvedEndpoints: needsEndpoints,
      })
  }
  putHosts(model, outputs)
  const groupHosts = { ingresses, servers, redirects }
  if (!hasRoutingTable(pipelineSettings.configForm))
    return { ...groupHosts, serversNeedingBlocks: [], routingTable: undefined }
  const routing = pipelineSettings.buildRouting(model)
  // `whyServerBlock` says why a server cannot be served from the routing table.
  const serversNeedingBlocks = model.servers.filter(
    (server) => routing.inspectServer(server).whyServerBlock !== undefined,
  )
  const needsServerBlock =
    hasCatchAll || serversNeedingBlocks.length > 0 || (wwwRedirectsNeedBlocks(model) && redirects.length > 0)
  const needsStreamBlock = model.streamSnippets.length > 0 || model.servers.some(({ passthrough }) => passthrough)
  const isInBaseConfig = needsServerBlock || needsStreamBlock
  const routingTable = isInBaseConfig ? undefined : buildRoutingTable(model.servers, model.wwwRedirects, routing)
  return { ...groupHosts, serversNeedingBlocks, routingTable }
}

/** Publishes a group's servers, the Ingress that serves each host, and the path regexes that nginx must compile. */
function putHosts(model: Model, outputs: StageContext['outputs']): void {
  for (const server of model.servers) outputs.servers.put(server.host.toLowerCase(), server)
  for (const [host, owner] of indexIngressHosts(model)) outputs.ingressByHost.put(host, owner)
  for (const { route, field } of model.servers.flatMap(({ locations }) => locations))
    if (route.match === 'regex' && route.ingress !== undefined)
      outputs.regexUses.put(`^${route.path}`, {
        ingress: { key: objectKey(route.ingress.namespace, route.ingress.name), field },
      })
}
