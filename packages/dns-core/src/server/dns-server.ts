// Starts the plugins of a parsed Corefile, and groups its server blocks into listeners. It opens no sockets: the
// daemon, `createResolver` or a test passes decoded queries to `Listener.answer`.
//
// The inputs are one `ServerPlan`, the validated configuration, for each server block, and `Ports`, the interface
// through which plugins do I/O. The latter is unrelated to network ports.

import { type ChainObserver, composeChain, handlesQueries, type NamedPlugin } from '../chain/chain.ts'
import type { Context, ServerFacts } from '../chain/plugin.ts'
import type { Ports } from '../chain/ports.ts'
import type { BlockKey } from '../corefile/directive.ts'
import type { Name } from '../message/name.ts'
import { type Eventually, whenResolved } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import { rcode } from '../message/record-types.ts'
import { emptyReply } from '../message/reply.ts'
import type { ServerPlan } from '../plan/server-plans.ts'
import type { RewriteRule } from '../plugins/rewrite/rewrite-rules.ts'
import {
  type Answer,
  answerQuery,
  echoOptions,
  type ListenerState,
  type RunningBlock,
  type ServedZone,
} from './answer-query.ts'
import { createErrorBoundary, type ErrorBoundary } from './error-boundary.ts'
import { groupByAddress, type ListenerGroup } from './listener-groups.ts'
import { autopathPreEncoding, cachePreEncoding, kubernetesPreEncoding } from './pre-encoding.ts'

/** The running server blocks of a Corefile, grouped into listeners. It opens no sockets. */
export interface DnsServer {
  readonly blocks: readonly RunningBlock[]
  /** Listeners, one for each scheme, port and set of bind addresses. */
  readonly listeners: readonly Listener[]
  /** Returns the names of the plugins that are not ready. */
  notReady(): readonly string[]
  close(): void
}

/** The server blocks that share an address and port. Call `answer` to query them. */
export interface Listener {
  readonly scheme: BlockKey['scheme']
  readonly port: number
  /** The bind addresses. An empty list means all addresses. */
  readonly bind: readonly string[]
  readonly zones: readonly Name[]
  readonly blocks: readonly RunningBlock[]
  /**
   * Answers a query. A caller that does not inspect the reply's records can set `acceptsEncoded`. Records from an
   * upstream may then stay in wire format, in `Reply.encoded`.
   */
  answer(query: Query, observe?: ChainObserver, acceptsEncoded?: boolean): Eventually<Answer>
}

/**
 * Starts the plugins of the plans from `serverPlans`. Use `plainPorts` to serve manifests offline, and call `close`
 * when done. Most programs need `createResolver`, which takes objects and a Corefile directly.
 */
export function createDnsServer(plans: readonly ServerPlan[], ports: Ports): DnsServer {
  const blocks = startBlocks(plans, ports)
  const echoedCodes = new Set(blocks.flatMap(echoedOptionCodes))
  const boundary = createErrorBoundary(ports)
  const listeners = groupByAddress(blocks, ports).map((group) => createListener(group, ports, echoedCodes, boundary))
  const plugins = blocks.flatMap((block) => block.plugins)
  return {
    blocks,
    listeners,
    notReady: () => plugins.flatMap(({ name, plugin }) => (plugin.isReady?.() === false ? [name] : [])),
    close() {
      // An exception in one plugin must not prevent the others from closing.
      for (const { name, plugin } of plugins) boundary.guard(`plugin ${name}`, () => plugin.close?.())()
    },
  }
}

/** Creates the plugins of all blocks. If one throws, those that were already created are closed. */
function startBlocks(plans: readonly ServerPlan[], ports: Ports): RunningBlock[] {
  const startedPlugins: NamedPlugin[] = []
  const startBlock = (plan: ServerPlan): RunningBlock => {
    const blockStart = startedPlugins.length
    for (const { definition, config } of plan.plugins)
      startedPlugins.push({ name: definition.name, plugin: definition.create(config, ports, plan.facts) })
    const plugins = startedPlugins.slice(blockStart)
    // `join` lets a plugin find the other plugins of its block.
    for (const { plugin } of plugins) plugin.join?.(plugins)
    return { plan, view: viewNameOf(plan), plugins }
  }
  try {
    return plans.map(startBlock)
  } catch (error) {
    for (const { plugin } of startedPlugins) plugin.close?.()
    throw error
  }
}

function viewNameOf(plan: ServerPlan): string {
  const config = plan.plugins.find(({ definition }) => definition.name === 'view')?.config
  return (config as { readonly name?: string } | undefined)?.name ?? ''
}

/** Returns the codes of the EDNS options that a block's rewrite rules echo. */
function echoedOptionCodes({ plan }: RunningBlock): number[] {
  const configs = plan.plugins.filter(({ definition }) => definition.name === 'rewrite').map(({ config }) => config)
  const rules = configs.flatMap((config) => (config as { readonly rules: readonly RewriteRule[] }).rules)
  return rules.map((rule) => rule.echoedOptionCode).filter((code) => code !== undefined)
}

function createListener(
  group: ListenerGroup<RunningBlock>,
  ports: Ports,
  echoedCodes: ReadonlySet<number>,
  errorBoundary: ErrorBoundary,
): Listener {
  const { scheme, port, bind } = group
  const serverLabel = `${scheme}://${bind[0] ?? ''}:${port}`
  const servedZones = buildServedZones(group, serverLabel, ports)
  // CoreDNS counts the queries that reach no server block under the zone `dropped`.
  const noBlockInfo: ServerFacts = { server: serverLabel, zone: 'dropped', view: '', isMeasured: true }
  const state: ListenerState = {
    ports,
    errorBoundary,
    zonesLongestFirst: servedZones.toSorted((a, b) => b.zone.length - a.zone.length),
    // COMPAT: queries of classes other than IN are accepted only if some block of the listener has the `chaos`,
    // `forward` or `proxy` plugin.
    acceptsOtherClasses: servedZones.some(({ block }) =>
      block.plugins.some(({ name }) => name === 'chaos' || name === 'forward' || name === 'proxy'),
    ),
    refusedAnswer: { kind: 'reply', reply: { ...emptyReply, rcode: rcode.REFUSED }, facts: noBlockInfo, plugin: '' },
  }
  return {
    scheme,
    port,
    bind,
    zones: [...new Set(servedZones.map(({ zone }) => zone))],
    blocks: [...new Set(servedZones.map(({ block }) => block))],
    answer(query, observe, acceptsEncoded) {
      // The plugins note in this record how they produced the reply.
      const answeredBy: Context['answeredBy'] = { plugin: '' }
      const pending = answerQuery(state, query, [], answeredBy, observe, acceptsEncoded)
      if (query.edns === undefined || echoedCodes.size === 0) return pending
      return whenResolved(pending, (result) => echoOptions(result, query, echoedCodes))
    },
  }
}

function buildServedZones(
  { zoneBlocks }: ListenerGroup<RunningBlock>,
  serverLabel: string,
  ports: Ports,
): ServedZone[] {
  const viewPluginsOf = ({ plugins }: RunningBlock): NamedPlugin[] =>
    plugins.filter(({ plugin }) => plugin.admits !== undefined)
  // The `…PreEncoding` functions say which replies may be stored as bytes and resent without running the plugins. If
  // the listener has views, the choice of block depends on the client, so the replies of `kubernetes` and `cache` must
  // not be. The conditions for `autopath` still apply, because they concern only its own queries, which stay within the
  // block.
  const hasViews = zoneBlocks.some(({ block }) => viewPluginsOf(block).length > 0)
  const zones = zoneBlocks.map(({ zone }) => zone)
  return zoneBlocks.map(({ zone, block }) => {
    const { plugins, view } = block
    const serverInfo: ServerFacts = {
      server: serverLabel,
      zone,
      view,
      isMeasured: plugins.some(({ name }) => name === 'prometheus'),
      ...(hasViews
        ? {}
        : { ...kubernetesPreEncoding(plugins, zones, () => ports.nowMs()), ...cachePreEncoding(plugins) }),
      ...autopathPreEncoding(plugins, () => ports.nowMs()),
    }
    return {
      zone,
      block,
      chain: composeChain(plugins),
      hasHandlers: handlesQueries(plugins),
      viewPlugins: viewPluginsOf(block),
      serverInfo,
    }
  })
}
