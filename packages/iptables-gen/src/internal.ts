// Exports for kube-proxy-ts and the `kubewire` command. They may change in any release.

export { type IpvsMigrationNote, listIpvsMigrationNotes } from './config/ipvs-changes.ts'
export { loopbackNodePortWarnings } from './config/loopback-warnings.ts'
export {
  captureNodeState,
  findRiskyConfigChanges,
  type NodeStateAtStartup,
  nodeRestartMessages,
  nodeRestartReason,
} from './config/restart-reasons.ts'
export { splitHostPort } from './config/split-host-port.ts'
export { checkStartupConfig, unsupportedModeError } from './config/start-checks.ts'
export {
  buildConntrackSysctls,
  countCpus,
  desiredConntrackHashSize,
  needsRouteLocalnet,
  planSysctls,
} from './config/sysctls.ts'
export {
  diffFromNothing,
  diffNftListing,
  findIncompatibleObjects,
  findNftDifferences,
  findUnwantedObjects,
  type NftDifference,
  type NftObjectName,
} from './nftables/diff-listing.ts'
export { listNftTable } from './nftables/list-table.ts'
export { nftLayouts } from './nftables/nft-options.ts'
export { isNftRuleset } from './nftables/parse-ruleset.ts'
export { planNftLoad, planNftWithoutComment, printNftRemoval } from './nftables/plan-load.ts'
export { printNftObjectRemoval, printNftRefill } from './nftables/plan-refill.ts'
export { simulateNftPacket } from './nftables/simulate.ts'
export { nftTableComment, nftTableName } from './nftables/table.ts'
export { allowsForeignRules, extractChainListings, planAuditTurn } from './plan/audit.ts'
export type { CleanupScope } from './plan/cleanup.ts'
export { obsoleteModeMarkers, planCleanup, planIpSetCleanup, planIpvsCleanup } from './plan/cleanup.ts'
export { type CleanupJump, listCleanupChains, listCleanupJumps } from './plan/known-rules.ts'
export { separateChainDeletion } from './plan/plan.ts'
export { printStepParts } from './plan/print-step.ts'
export { presumptions } from './presumptions.ts'
export { chainNames, endpointChain, isHashedChain, isProxyChain, serviceChains } from './proxy/chain-names.ts'
export { healthCheckAnswer } from './proxy/health-checks.ts'
export { findNewProblems } from './proxy/new-problems.ts'
export { invalidCounter } from './proxy/sections/forward.ts'
export { jumpHooks } from './proxy/sections/jump-hooks.ts'
export { localhostCounter } from './proxy/sections/node-port.ts'
export { createServiceChanges } from './proxy/service-changes.ts'
export { createSliceChanges } from './proxy/slice-changes.ts'
export type { TrackedFlow } from './proxy/stale-flows.ts'
export { nodePortAddressPredicate } from './proxy/stale-flows.ts'
export { createUdpFlowTracker, type UdpFlowTracker } from './proxy/udp-flow-tracker.ts'
export { countRules } from './ruleset/ruleset.ts'
export { exactDestinationOf } from './simulate/candidate-rules.ts'
export { listingToSave } from './text/listing-to-save.ts'
export { parseIpSets } from './text/parse-ip-sets.ts'
export { printRestoreRule, printSaveRule } from './text/print-rule.ts'
export { unprintedTables } from './text/unprinted-tables.ts'
export { splitWords } from './words.ts'
