// Generates kube-proxy's iptables and nftables rules from Services. Most programs need only `generateRules`.

// Generating text that iptables-restore or nft loads

export type { ObjectSource, Problem } from '@kubewire/kube-model'
export type { RulesProblemCode } from './problem-codes.ts'
export { type GeneratedRules, type GenerateRulesOptions, generateRules } from './generate-rules.ts'

// The individual steps: building a ruleset from Services and EndpointSlices

export { buildRuleset } from './build-ruleset-once.ts'
export { type ProxyOptions, proxyOptions } from './proxy/options.ts'
export { type BuiltRuleset, createRulesetBuilder, type RulesetBuilder } from './proxy/build-ruleset.ts'
export type { ProxySnapshot, ServicesChanged } from './proxy/changed-inputs.ts'
export { chainNames, endpointChain, isHashedChain, isProxyChain, serviceChains } from './proxy/chain-names.ts'
export type { TextDigest } from './proxy/hash.ts'
export { type HealthCheck, healthCheckAnswer } from './proxy/health-checks.ts'
export type { LocalDetector } from './proxy/local-traffic.ts'
export { type NodePortAddresses, nodePortAddresses } from './proxy/node-addresses.ts'
export { invalidCounter } from './proxy/sections/forward.ts'
export { jumpHooks } from './proxy/sections/jump-hooks.ts'
export { localhostCounter } from './proxy/sections/node-port.ts'
export type { PortView } from './proxy/sections/section.ts'
export { createServiceChanges } from './proxy/service-changes.ts'
export { createSliceChanges } from './proxy/slice-changes.ts'
export type { TrackedFlow } from './proxy/stale-flows.ts'

// The data model of rules

export type { Chain, Policy } from './ruleset/chain.ts'
export type { Rule } from './ruleset/rule.ts'
export { countRules, emptyRuleset, type Ruleset, type Table, type TableName } from './ruleset/ruleset.ts'
export type { Match } from './match/registry.ts'
export type { Target } from './target/registry.ts'

// Parsing and printing rules

export { listingToSave } from './text/listing-to-save.ts'
export { parseIpSets } from './text/parse-ip-sets.ts'
export { type ParseSaveOptions, parseSave } from './text/parse-save.ts'
export { printRestore, printSave } from './text/print-restore.ts'
export { printRestoreRule, printSaveRule } from './text/print-rule.ts'
export { unprintedTables } from './text/unprinted-tables.ts'
export { splitWords } from './words.ts'

// Planning updates, auditing the installed rules, and cleaning up

export { type AuditedChain, type AuditTurn, auditChain, auditTurn } from './plan/audit.ts'
export { obsoleteModeMarkers, planCleanup, planIpSetCleanup, planIpvsCleanup } from './plan/cleanup.ts'
export { type PlanOptions, planRestore, type RestoreStep, type TableEdit } from './plan/plan.ts'
export { printStep, printStepParts } from './plan/print-step.ts'

// Tracing packets

export { simulatePacket } from './simulate/run.ts'
export type { Outcome, Trace, TraceStep } from './simulate/trace.ts'
export { explainPacket } from './explain.ts'
export type { IpSetMember, Machine, Packet, PacketState } from './packet.ts'
export { type Presumption, presumptions } from './presumptions.ts'

// The equivalents for nftables mode

export {
  type BuiltNftTable,
  buildNftTable,
  createNftTableBuilder,
  type NftTableBuilder,
} from './nftables/build-table.ts'
export type { NftChanges } from './nftables/changes.ts'
export { auditNftListing, diffFromNothing, diffNftListing, type NftFault } from './nftables/diff-listing.ts'
export { diffNftTables } from './nftables/diff-tables.ts'
export { type NftTrace, traceNftPacket } from './nftables/explain.ts'
export { type ListedTable, listNftTable } from './nftables/list-table.ts'
export { type NftLayout, type NftOptions, nftLayouts } from './nftables/nft-options.ts'
export { parseNftListing } from './nftables/parse-listing.ts'
export { isNftRuleset, type ParsedNftRuleset, parseNftRuleset } from './nftables/parse-ruleset.ts'
export { type NftPlanOptions, type NftStep, planNft, planNftLoad, printNftRemoval } from './nftables/plan-load.ts'
export { simulateNftPacket } from './nftables/simulate.ts'
export { type NftTable, nftTableName } from './nftables/table.ts'
export type { TraceableTable } from './nftables/traceable.ts'
