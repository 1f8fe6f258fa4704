// The entry point `@kubewire/nginx-gen/internal`, for this repository's Ingress controller (ingress-ts) and for its
// tools that analyse manifests without a cluster. These exports may change in any release.

export { admitWithOwnershipCheck } from './control/admission/admit-ingress.ts'
export { admitRoute } from './control/admission/admit-route.ts'
export { overlapError } from './control/admission/path-overlap.ts'
export { findSnippetSyntaxError } from './control/admission/snippet-syntax.ts'
export { strictPathError, whyManifestRejected } from './control/admission/standalone-checks.ts'
export { planClassFinalizers } from './control/gateway/finalizer.ts'
export type { ClusterView, PipelineChange } from './control/graph/inputs.ts'
export { isFinishedChallenge } from './control/pipeline/finished-challenges.ts'
export { Pipeline } from './control/pipeline/pipeline.ts'
export type { WantedStreamConfig } from './control/pipeline/stream-stage.ts'
export type { QuarantineEntry } from './control/quarantine/quarantine.ts'
export { sessionGraceMs } from './control/sessions/grace.ts'
export { reauthorizeSession } from './control/sessions/reauthorize-session.ts'
export { denialCauses, describeDenialCause, type SessionDenial } from './control/sessions/refusal.ts'
export type { SessionRules } from './control/sessions/session-rules.ts'
export {
  type WorkerInstructions,
  WorkerQueryHandler,
  type WorkerQueryResult,
} from './control/sessions/worker-answers.ts'
export { decodeWorkerQuery, type WorkerQuery } from './control/sessions/worker-query.ts'
export { findUnappliedServiceCondition, storedServiceRejections } from './control/status/gateway-service-status.ts'
export { isLastReplica, replicaSelector } from './control/status/replicas.ts'
export { type HandoverStep, planHandoverSteps } from './control/sync/handover-steps.ts'
export {
  type MemoryUse,
  type OldWorker,
  oldWorkerBudgetBytes,
  reloadAwaitsBudget,
  shutdownLimitMs,
  workersToStop,
} from './control/sync/old-workers.ts'
export { addedEntries, allDynamicData } from './control/sync/pending.ts'
export type { AcceptedChanges, ReloadRequest, SyncEffects, SyncReport } from './control/sync/sync-port.ts'
export { Synchronizer } from './control/sync/synchronizer.ts'
export { withoutProtocolPools } from './generate/nginx-conf/connection-pools.ts'
export { duplicateRouteReason, findDuplicateRoutes } from './generate/routing/conflicts/duplicate-routes.ts'
export { namesUnderWildcardAliases } from './generate/routing/hosts/alias-certificates.ts'
export type { ReloadCause } from './generate/shared-memory/reload-causes.ts'
export { readHostClaimants, translateCluster } from './generate/translate-cluster.ts'
export { defaultSecurityLevel, securityLevelIn } from './language/encoding/security-level.ts'
export { lua } from './language/syntax/node.ts'
export { flattenDirectives, snippetDirectives } from './language/syntax/snippet.ts'
export { withTemporaryCaches } from './language/syntax/text-cache.ts'
export { coreRulesDifferenceFor } from './language/values/core-rules.ts'
export { compilePattern } from './language/values/pattern.ts'
export { bytesOf } from './language/values/values.ts'
export { streamScript } from './lua/stream-router.ts'
export { evaluateAddressLists } from './read/annotations/address-lists.ts'
export { isCanary } from './read/annotations/canary.ts'
export { substituteBackendPrefix } from './read/annotations/default-backend.ts'
export { type HeaderCell, headerRows, type SettingCell, settingRows } from './read/annotations/protocol-table.ts'
export { gatewayEquivalentOf } from './read/annotations/registry.ts'
export { acmeChallengePath, type HostClaim, type HostClaimant, listHostClaims } from './read/claims/claims.ts'
export { matchesHost } from './read/claims/name-pattern.ts'
export { readRecordedOwners } from './read/claims/owner-record.ts'
export { decideHostOwnership } from './read/claims/ownership.ts'
export type { RestrictedRoute } from './read/claims/without-claims.ts'
export { routeExceptions } from './read/config-map/route-exceptions.ts'
export { whyDestinationForbidden } from './read/destinations/policy.ts'
export { type DestinationQuery, parseDestinationName } from './read/destinations/query-name.ts'
export { expandWithSearchList, parseSearchList, type SearchList } from './read/destinations/search-list.ts'
export { configMapNamed, controllerConfigMaps } from './read/flags/controller-config-map.ts'
export { argsOfControllerOptions } from './read/flags/from-flags.ts'
export { type InstalledController, inferControllerOptions, readControllers } from './read/flags/infer-options.ts'
export { isUntestedNginx, newestTestedNginx } from './read/flags/nginx-version.ts'
export { optionsOfExtension } from './read/model/extended-options.ts'
export { serverChecksFor } from './read/model/server.ts'
export { type PathProtections, readProtections } from './read/protections/path-protections.ts'
export { proxyingOf } from './read/translate/route-features.ts'
export { compareIngresses, ownClass } from './read/translate/select.ts'
export { findWeakCertificates } from './read/translate/weak-certificates.ts'
export { type AddressRules, addressRulesOf } from './simulate/address-rules.ts'
export { type Decision, decideRequest, isBuiltInBackend } from './simulate/decide.ts'
export { isTakenByTlsPassthrough } from './simulate/gateway-listener.ts'
export { effectiveArgument, equivalentServerBlock } from './simulate/host-block.ts'
export { findOtherControllerRule } from './simulate/other-claims.ts'
export {
  type ControllerSimulation,
  type RequestBranch,
  simulateController,
  simulateIngressesOnly,
} from './simulate/simulate-controller.ts'
export { effectiveDirectives, httpDirectives } from './simulate/source-tree.ts'
export { findUndecided, printUndecided } from './simulate/undecided.ts'
export { ingressUnderTest } from './testing/ingress-of.ts'
