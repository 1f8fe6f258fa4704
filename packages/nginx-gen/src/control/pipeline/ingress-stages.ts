// Turns Ingresses into nginx servers incrementally, so that a change recomputes only the affected hosts.
//
// The work is divided into *stages*. A stage is a function that runs once for each key, and puts its results into
// tables. The computation for one key is a *cell*. A cell runs again when its key is added to the stage's `dirtyKeys`
// set, or when a table value that it has read changes, unless it read the value with `getAllUntracked`. A stage or
// table with only one value uses the key `''`.
//
// Ingresses that can affect each other, for example because they share a host, form a *group*. Each group is translated
// alone. Most hosts then become entries of the routing table. A group that needs a server block, for example for a
// `server-snippet`, goes into the *base configuration* (nginx.conf) instead.

import { compareText, deepEqual } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { createNeedsListing, namesOfHosts, serverBlockPatterns } from '../../generate/routing/hosts/listed-names.ts'
import { whyNoRouter } from '../../generate/routing/hosts/plan-hosts.ts'
import { hasRoutingTable } from '../../read/flags/form.ts'
import { catchAllHost, type ServerNamePattern } from '../../read/model/server.ts'
import type { ParsedIngress } from '../../read/translate/drafts.ts'
import type { TranslatedHosts } from '../../read/translate/model-parts.ts'
import type { PipelineStage, PipelineTable } from '../graph/graph.ts'
import { IngressGroups } from './ingress-groups.ts'
import type { StageContext } from './stage-parts.ts'
import { builtInHosts, byAge, type TranslatedGroup, translateGroup } from './translate-group.ts'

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
    const builtIn = builtInHosts(settings()).servers.map(({ server }) => server)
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

  const mergeHosts = (which: 'all' | 'base-config'): TranslatedHosts => {
    const selected = (which === 'all' ? translatedGroups : baseConfigGroups).values()
    const servers = selected.flatMap((group) => group.servers)
    if (!servers.some(({ server }) => server.host === catchAllHost)) servers.push(...builtInHosts(settings()).servers)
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

function hasWildcardPassthrough({ servers }: TranslatedGroup): boolean {
  return servers.some(({ server }) => server.passthrough !== undefined && server.host.startsWith('*'))
}
