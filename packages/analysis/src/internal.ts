// The `@kubewire/analysis/internal` entry: what the kubewire command line and its browser page need beyond the public
// API. It may change in any release.

export { parseFieldPath } from '@kubewire/kube-model/internal'
export { auditIpvs, printIpvsAudit, proxyConfigurationsIn, proxyConfigurationsOf } from './audit/audit-ipvs.ts'
export { auditVersions } from './audit/audit-versions.ts'
export { comparableRecords, compareDns, type DnsComparePorts } from './compare/compare-dns.ts'
export { compareIngress } from './compare/compare-ingress.ts'
export { compareProxy } from './compare/compare-proxy.ts'
export type { Comparison } from './compare/comparison.ts'
export {
  distributionOf,
  isSameDistribution,
  type OutcomeDistribution,
  printDistribution,
} from './compare/packet-outcomes.ts'
export { printComparison } from './compare/print-comparison.ts'
export { type EditedField, editedFields, editedValues } from './diff/edited-fields.ts'
export { overlayObjects } from './diff/overlay-objects.ts'
export { failingSections, sectionNames } from './diff/report/network-diff.ts'
export { describeChange } from './diff/report/print-comment.ts'
export { changedTemplates, networkingKindsIn } from './diff/uncompared/changed-templates.ts'
export { type ChangedValues, changedValues, titledListLines } from './diff/uncompared/changed-values.ts'
export { mayBeHarmless } from './diff/uncompared/may-be-harmless.ts'
export { unrenderedChanges } from './diff/uncompared/uncompared.ts'
export { type CalledPorts, type Callers, callersOfServices, type ServiceCallers } from './engine/callers.ts'
export { isDeniedByGateway } from './engine/dns-failures.ts'
export { furtherFailures, routedServices } from './engine/hop.ts'
export { explainOtherController } from './engine/other-controller.ts'
export { sampleUrl } from './engine/publications.ts'
export { readTarget } from './engine/read-question.ts'
export { requestUncertainty } from './engine/request-uncertainty.ts'
export { type ServedPath, servedPaths } from './engine/served-paths.ts'
export { currentRules } from './explain/current-rules.ts'
export { explainVerdict } from './explain/explain.ts'
export { explainAuth } from './explain/explain-auth.ts'
export { explainAnyPath } from './explain/isolation.ts'
export { isInternalBalancer } from './input/access.ts'
export { builtInVersions, currentApis, isReadKind } from './input/api-versions.ts'
export { isAccessPolicy } from './input/attached-policies.ts'
export { type ClusterDns, corefileOf, forwardZones, plainListener, startClusterDns } from './input/cluster-dns.ts'
export { oncePer } from './input/completeness.ts'
export { otherCreationOrders } from './input/creation-orders.ts'
export { describeSkipped } from './input/describe-skipped.ts'
export { digestOf, leafDigests, parseOrText } from './input/digest.ts'
export { controllersOf, findController } from './input/find-controller.ts'
export {
  routesOf,
  type ServedRule,
  type ServedStream,
  servedRules,
  servedStreams,
  writtenRoute,
} from './input/gateway-input.ts'
export { controllerFlagNames, optionsOfControllerFlags, translateInput } from './input/ingress-input.ts'
export { isUnreadable } from './input/input.ts'
export { nftOptionsOf, usesNftables } from './input/nft-input.ts'
export { podIndex } from './input/pod-index.ts'
export { checkNode, localAddresses, nodeOf, proxyOptionsOf } from './input/proxy-input.ts'
export { missingSecrets, type SecretName } from './input/referenced-secrets.ts'
export { selectInput, selectInputs } from './input/select-input.ts'
export { readyEndpoints, slicesOf } from './input/slices-of.ts'
export { resolveOtherGateways } from './input/spec-gateways.ts'
export { hostsIn, vendorRouteKinds } from './input/vendor-objects.ts'
export { parseConnectionEnd } from './layers/connection-end.ts'
export { explainAnswer, requestOf } from './layers/http-request.ts'
export { summarizeOutcomes } from './layers/packet-summary.ts'
export { isRejection } from './lint/lint.ts'
export { isFindingsFormat } from './lint/print-findings.ts'
export { lintRules } from './lint/registry.ts'
export { isReportedByLint, unreadFindings, unreadPath } from './lint/unread-findings.ts'
export { otherPolicyKinds } from './policy/other-policies.ts'
export { policyIndex } from './policy/policy-index.ts'
export {
  checkSeconds,
  maxOutputBytes,
  type ProbeCommand,
  type ProbeCommandResult,
  type ProbeOptions,
} from './probe/commands.ts'
export { printProbed } from './probe/diagnose-probe.ts'
export { printProbe } from './probe/observe.ts'
export { checkProbe, planProbe } from './probe/plan-probe.ts'
export { probe } from './probe/probe.ts'
export { printJson } from './report/escape.ts'
export { type CaseResult, countProbes, isCasesFormat, printCases } from './report/print-cases.ts'
export { printConnections } from './snapshots/print-connections.ts'
export { printRoutes } from './snapshots/print-routes.ts'
export { explainGateway, printMatch, routeHints } from './trace/explain-gateway.ts'
export { fillCluster } from './trace/fill-cluster.ts'
export { nodeForPacket, packetOf } from './trace/packet-of.ts'
export { resolveClientOrDestination } from './trace/resolve-client-or-destination.ts'
export { explainNameAnswer, type NameLookupResult, simulateLookup } from './trace/simulate-lookup.ts'
