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
export type { TextDigest } from './proxy/hash.ts'
export type { HealthCheck } from './proxy/health-checks.ts'
export type { LocalDetector } from './proxy/local-traffic.ts'
export { type NodePortAddresses, nodePortAddresses } from './proxy/node-addresses.ts'
export type { PortView } from './proxy/sections/section.ts'

// The data model of rules

export type { Chain, Policy } from './ruleset/chain.ts'
export type { Rule } from './ruleset/rule.ts'
export { emptyRuleset, type Ruleset, type Table, type TableName } from './ruleset/ruleset.ts'
export type { Match } from './match/registry.ts'
export type { Target } from './target/registry.ts'

// Parsing and printing rules

export { type ParseSaveOptions, parseSave } from './text/parse-save.ts'
export { printRestore, printSave } from './text/print-restore.ts'

// Planning updates, auditing the installed rules, and cleaning up

export { type AuditedChain, type AuditTurn, auditChain, auditTurn } from './plan/audit.ts'
export { type PlanOptions, planRestore, type RestoreStep, type TableEdit } from './plan/plan.ts'
export { printStep } from './plan/print-step.ts'

// Tracing packets

export { simulatePacket } from './simulate/run.ts'
export type { Outcome, Trace, TraceStep } from './simulate/trace.ts'
export { explainPacket } from './explain.ts'
export type { IpSetMember, Machine, Packet, PacketState } from './packet.ts'
export type { Presumption } from './presumptions.ts'

// The equivalents for nftables mode

export {
  type BuiltNftTable,
  buildNftTable,
  createNftTableBuilder,
  type NftTableBuilder,
} from './nftables/build-table.ts'
export type { NftChanges } from './nftables/changes.ts'
export { auditNftListing, type NftFault } from './nftables/diff-listing.ts'
export { diffNftTables } from './nftables/diff-tables.ts'
export { type NftTrace, traceNftPacket } from './nftables/explain.ts'
export type { ListedTable } from './nftables/list-table.ts'
export type { NftLayout, NftOptions } from './nftables/nft-options.ts'
export { parseNftListing } from './nftables/parse-listing.ts'
export { type ParsedNftRuleset, parseNftRuleset } from './nftables/parse-ruleset.ts'
export { type NftPlanOptions, type NftStep, planNft } from './nftables/plan-load.ts'
export type { NftTable } from './nftables/table.ts'
export type { TraceableTable } from './nftables/traceable.ts'
