// Runs kube-proxy test scenarios ("cases") in memory, without a kernel. A scenario has initial Kubernetes objects,
// changes to them, and expected results. This driver generates the rules for the objects and simulates packets through
// them. The test runner, `runProxyCase`, calls `begin`, and then `step` for each change. In between, it calls the other
// methods to read the results that it checks.

import { deepEqual, type KubeObject, type Node, parseCidr, snapshotOf } from '@kubewire/kube-model'
import { buildNftTable } from '../nftables/build-table.ts'
import { listNftTable } from '../nftables/list-table.ts'
import type { NftLayout } from '../nftables/nft-options.ts'
import type { NftTable } from '../nftables/table.ts'
import { type BuiltRuleset, createRulesetBuilder, type RulesetBuilder } from '../proxy/build-ruleset.ts'
import { healthCheckAnswer, healthChecks } from '../proxy/health-checks.ts'
import type { ProxyOptions } from '../proxy/options.ts'
import { staleFlows } from '../proxy/stale-flows.ts'
import { countRules } from '../ruleset/ruleset.ts'
import { printSave } from '../text/print-restore.ts'
import type { CaseDriver, CaseTracked } from './case-driver.ts'
import { familiesOf, nodeOf } from './case-options.ts'
import { readSaved, type SavedTables } from './compare-saved.ts'
import type { CaseConfig, CaseStep, Manifest, NftTables } from './proxy-case.ts'
import { simulateIptablesFlow, simulateNftFlow } from './simulate-flow.ts'

/**
 * Parses a scenario's proxy configuration. The driver calls the returned function whenever it rebuilds the rules,
 * because the options for generating them depend on the Node object, which a step may change.
 *
 * @throws Error if the configuration is invalid
 */
export type CaseConfigurator = (config: CaseConfig) => (node: Node | undefined, family: 4 | 6) => ProxyOptions

/** The state of the running scenario. */
interface ScenarioState {
  readonly config: CaseConfig
  readonly buildOptions: ReturnType<CaseConfigurator>
  /** The objects by `KIND NAMESPACE/NAME`, such as `Service shop/web`, or `Node /node-1` without a namespace. */
  readonly objects: Map<string, Manifest>
  readonly builderByFamily: ReadonlyMap<4 | 6, RulesetBuilder>
  readonly rulesetByFamily: Map<4 | 6, BuiltRuleset>
  readonly optionsByFamily: Map<4 | 6, ProxyOptions>
  /** The entries that `seed` added. */
  conntrackEntries: readonly CaseTracked[]
}

/**
 * Creates a driver for `runProxyCase` that runs entirely in memory. In nftables mode, `layout` selects the structure of
 * the table: kube-proxy's chains for each Service, or (`flat`) maps that all Services share.
 */
export function createLibraryDriver(configure: CaseConfigurator, layout: NftLayout = 'kube-proxy'): CaseDriver {
  let state: ScenarioState | undefined
  const currentState = (): ScenarioState => {
    if (state === undefined) throw new Error('no case has begun')
    return state
  }
  const rulesetFor = (family: 4 | 6): BuiltRuleset => {
    const found = currentState().rulesetByFamily.get(family)
    if (found === undefined) throw new Error(`the case does not look at family ${family}`)
    return found
  }
  return {
    name: 'library',
    async begin(config, cluster) {
      const objects = new Map(cluster.map((object) => [manifestKey(object), object]))
      const node = nodeOf(config, cluster)
      objects.set(manifestKey(node), node)
      const families = familiesOf(config)
      state = {
        config,
        buildOptions: configure(config),
        objects,
        builderByFamily: new Map(families.map((family) => [family, createRulesetBuilder()])),
        rulesetByFamily: new Map(),
        optionsByFamily: new Map(),
        conntrackEntries: [],
      }
      rebuildRulesets(state, { rewritesAll: true })
    },
    async step(step) {
      applyStep(currentState(), step)
    },
    // Returns the rules as iptables-save would show them.
    async saved(family): Promise<SavedTables> {
      return readSaved(printSave(rulesetFor(family).ruleset))
    },
    async tables(family) {
      return listNftTable(buildScenarioNftTable(currentState(), family, layout)) as unknown as NftTables[string]
    },
    // Simulates the first packet of a new connection.
    async flow(flow) {
      const family = flow.to.ip.includes(':') ? 6 : 4
      if (currentState().config.mode === 'nftables')
        return simulateNftFlow(currentState().config, buildScenarioNftTable(currentState(), family, layout), flow)
      return simulateIptablesFlow(currentState().config, rulesetFor(family), flow)
    },
    async rulesTotal(family) {
      const { tables } = rulesetFor(family).ruleset
      return { filter: countRules(tables.filter), nat: countRules(tables.nat) }
    },
    async noLocalEndpoints(family) {
      return rulesetFor(family).noLocalEndpoints
    },
    async isLargeCluster() {
      return rulesetFor(4).isLargeCluster
    },
    // Answers an HTTP request to a Service's health check node port. Scenarios send these only over IPv4.
    async request({ port }) {
      const check = [...healthChecks(rulesetFor(4).ports).values()].find((candidate) => candidate.port === port)
      if (check === undefined) throw new Error(`health check node port ${port} is not open`)
      const isProxyHealthy = true
      const { status, headers, body } = healthCheckAnswer(check, check.localEndpoints, isProxyHealthy)
      const lowerCaseHeaders = Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value])
      return { status, headers: Object.fromEntries(lowerCaseHeaders), text: body }
    },
    async openPorts() {
      return [...healthChecks(rulesetFor(4).ports).values()].map((check) => check.port).sort((a, b) => a - b)
    },
    // Sets the contents of the simulated conntrack table.
    async seed(entries) {
      currentState().conntrackEntries = entries
    },
    // Returns the IDs of the conntrack entries that the proxy would not delete.
    async remaining() {
      const { conntrackEntries } = currentState()
      const ports = [...currentState().rulesetByFamily.values()].flatMap((ruleset) => ruleset.ports)
      const staleIds = new Set(staleFlows(conntrackEntries, ports).map((stale) => stale.flow.id))
      return conntrackEntries.filter(({ id }) => !staleIds.has(id)).map(({ id }) => id)
    },
    async end() {
      state = undefined
    },
    async close() {},
  }
}

// The ranges to use if a scenario has no ServiceCIDR. A real cluster always has one, named `kubernetes`, and these were
// its ranges in the clusters on which the expected results were recorded.
const defaultServiceCidrs = ['10.96.0.0/12', 'fd00:10:96::/112']

function buildScenarioNftTable(state: ScenarioState, family: 4 | 6, layout: NftLayout): NftTable {
  const built = state.rulesetByFamily.get(family)
  const options = state.optionsByFamily.get(family)
  if (built === undefined || options === undefined) throw new Error(`the case does not look at family ${family}`)
  const serviceCidrObjects = [...state.objects.values()].filter((object) => object.kind === 'ServiceCIDR')
  const declaredCidrs = serviceCidrObjects.flatMap(
    (object) => (object['spec'] as { readonly cidrs?: readonly string[] }).cidrs ?? [],
  )
  const cidrs = (declaredCidrs.length > 0 ? declaredCidrs : defaultServiceCidrs).flatMap(
    (text) => parseCidr(text) ?? [],
  )
  return buildNftTable(built.ports, {
    ...options,
    layout,
    serviceCidrs: cidrs.filter((cidr) => cidr.family === family),
  })
}

function applyStep(state: ScenarioState, step: CaseStep): void {
  for (const { kind, namespace, name } of step.delete ?? [])
    state.objects.delete(manifestKey({ kind, metadata: { name, ...(namespace === undefined ? {} : { namespace }) } }))
  for (const object of step.apply ?? []) {
    // An unchanged object keeps its identity, as it does in an informer's store.
    const storedObject = state.objects.get(manifestKey(object))
    if (!deepEqual(storedObject, object)) state.objects.set(manifestKey(object), object)
  }
  rebuildRulesets(state, { rewritesAll: step.forceFullSync === true })
}

/** Rebuilds the ruleset of each IP family. With `rewritesAll`, unchanged Services are recomputed too. */
function rebuildRulesets(state: ScenarioState, { rewritesAll }: { readonly rewritesAll: boolean }): void {
  const node = state.objects.get(`Node /${state.config.nodeName}`) as unknown as Node | undefined
  const snapshot = snapshotOf([...state.objects.values()] as unknown as KubeObject[])
  for (const [family, builder] of state.builderByFamily) {
    const options = state.buildOptions(node, family)
    state.optionsByFamily.set(family, options)
    state.rulesetByFamily.set(family, builder.build(snapshot, options, { rewritesAll }))
  }
}

function manifestKey(object: {
  readonly kind: string
  readonly metadata: { readonly name: string; readonly namespace?: string }
}): string {
  return `${object.kind} ${object.metadata.namespace ?? ''}/${object.metadata.name}`
}
