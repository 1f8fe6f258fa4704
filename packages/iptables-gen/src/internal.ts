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
  findIncompatibleObjects,
  findNftDifferences,
  findUnwantedObjects,
  type NftDifference,
  type NftObjectName,
} from './nftables/diff-listing.ts'
export { planNftWithoutComment } from './nftables/plan-load.ts'
export { printNftObjectRemoval, printNftRefill } from './nftables/plan-refill.ts'
export { nftTableComment } from './nftables/table.ts'
export { allowsForeignRules, extractChainListings, planAuditTurn } from './plan/audit.ts'
export type { CleanupScope } from './plan/cleanup.ts'
export { type CleanupJump, listCleanupChains, listCleanupJumps } from './plan/known-rules.ts'
export { separateChainDeletion } from './plan/plan.ts'
export { findNewProblems } from './proxy/new-problems.ts'
export { nodePortAddressPredicate } from './proxy/stale-flows.ts'
export { createUdpFlowTracker, type UdpFlowTracker } from './proxy/udp-flow-tracker.ts'
export { exactDestinationOf } from './simulate/candidate-rules.ts'
