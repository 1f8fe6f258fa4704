// The entry point `@kubewire/nginx-gen/internal`, for this repository's Ingress controller (ingress-ts) and for its
// tools that analyse manifests without a cluster. These exports may change in any release.

export { admitAmong, strictPathError } from './control/admission/admit-ingress.ts'
export { admitRoute } from './control/admission/admit-route.ts'
export { planClassFinalizers } from './control/gateway/finalizer.ts'
export type { ClusterView, PipelineChange } from './control/graph/inputs.ts'
export { Pipeline } from './control/pipeline/pipeline.ts'
export type { WantedStreams } from './control/pipeline/stream-stage.ts'
export type { Quarantined } from './control/quarantine/quarantine.ts'
export { graceMs } from './control/sessions/grace.ts'
export { describeCause, type Refusal, refusalCauses } from './control/sessions/refusal.ts'
export type { SessionRules } from './control/sessions/session-rules.ts'
export { type AnsweredQuery, WorkerAnswers, type WorkerInstructions } from './control/sessions/worker-answers.ts'
export { decodeWorkerQuery, type WorkerQuery } from './control/sessions/worker-query.ts'
export { isLastReplica, replicaSelector } from './control/status/replicas.ts'
export { type HandoverStep, handoverSteps } from './control/sync/handover-steps.ts'
export {
  type MemoryUse,
  type OldWorker,
  oldWorkerBudget,
  shutdownLimitMs,
  workersToStop,
} from './control/sync/old-workers.ts'
export { added, wholeData } from './control/sync/pending.ts'
export type { Accepted, ReloadRequest, SyncPort, SyncReport } from './control/sync/sync-port.ts'
export { Synchronizer } from './control/sync/synchronizer.ts'
export { namesUnderAliases } from './generate/routing/listed-names.ts'
export type { ReloadCause } from './generate/shared-memory/changes.ts'
export { claimantsOf, translateCluster } from './generate/translate-cluster.ts'
export { differenceOfRules } from './language/values/core-rules.ts'
export { bytesOf } from './language/values/values.ts'
export { checkAddress } from './read/annotations/access-requirements.ts'
export { gatewayEquivalentOf } from './read/annotations/registry.ts'
export { type Claimant, claimsOf, type NameClaim } from './read/claims/claims.ts'
export { matchesHost } from './read/claims/name-pattern.ts'
export { recordedOwners } from './read/claims/owner-record.ts'
export { decideOwnership } from './read/claims/ownership.ts'
export type { RestrictedRoute } from './read/claims/without-claims.ts'
export { whyForbidden } from './read/destinations/policy.ts'
export { type DestinationQuery, parseDestinationName } from './read/destinations/query-name.ts'
export { parseSearchList, type SearchList, searchNames } from './read/destinations/search-list.ts'
export { isUntestedNginx, newestTestedNginx } from './read/flags/nginx-version.ts'
export { compareIngresses } from './read/translate/select.ts'
export { type Decision, decideRequest, isBuiltInBackend } from './simulate/decide.ts'
export { isPassedThrough } from './simulate/gateway.ts'
export { effectiveArgument, hostBlock } from './simulate/host-block.ts'
export {
  type ControllerResult,
  type RequestBranch,
  simulateController,
  simulateIngresses,
} from './simulate/simulate-controller.ts'
export { effectiveDirectives, httpLevel } from './simulate/source-tree.ts'
