// The list of all lint rules. `lint` runs them in this order, and the SARIF and JUnit reports list them.

import type { LintRule } from './lint-rule.ts'
import { annotationRefused } from './rules/annotation-refused.ts'
import { annotationUnknown } from './rules/annotation-unknown.ts'
import { authServiceUnreachable } from './rules/auth-service-unreachable.ts'
import { authSigninLoop } from './rules/auth-signin-loop.ts'
import { canaryReachesElsewhere } from './rules/canary-reaches-elsewhere.ts'
import { canaryWithoutMain } from './rules/canary-without-main.ts'
import { clientAddressLost } from './rules/client-address-lost.ts'
import { corsCredentialsForAnyOrigin } from './rules/cors-credentials-for-any-origin.ts'
import { defaultBackendOfHosts } from './rules/default-backend-of-hosts.ts'
import { duplicateClusterIp } from './rules/duplicate-cluster-ip.ts'
import { duplicateNodePort } from './rules/duplicate-node-port.ts'
import { externalIpsTaken } from './rules/external-ips-taken.ts'
import { externalNameLoop } from './rules/external-name-loop.ts'
import { familyWithoutEndpoints } from './rules/family-without-endpoints.ts'
import { gatewayInvalid } from './rules/gateway-invalid.ts'
import { gatewayNeedsService } from './rules/gateway-needs-service.ts'
import { gatewayOptionsIgnored } from './rules/gateway-options-ignored.ts'
import { grpcRouteShadowed } from './rules/grpc-route-shadowed.ts'
import { headlessWithoutReady } from './rules/headless-without-ready.ts'
import { hostClaimedElsewhere } from './rules/host-claimed-elsewhere.ts'
import { httpsPortAsHttp } from './rules/https-port-as-http.ts'
import { ingressBackendMissing } from './rules/ingress-backend-missing.ts'
import { ingressOfNobody } from './rules/ingress-of-nobody.ts'
import { localPolicyBlackhole } from './rules/local-policy-blackhole.ts'
import { ndotsCost } from './rules/ndots-cost.ts'
import { nodePortBypassesRanges } from './rules/node-port-bypasses-ranges.ts'
import { pathTypeRefused } from './rules/path-type-refused.ts'
import { plainHttpDespiteTls } from './rules/plain-http-despite-tls.ts'
import { policyBlocksDns } from './rules/policy-blocks-dns.ts'
import { policyNamesServicePort } from './rules/policy-names-service-port.ts'
import { policySelectsNothing } from './rules/policy-selects-nothing.ts'
import { policyTargetMissing } from './rules/policy-target-missing.ts'
import { portNameMismatch } from './rules/port-name-mismatch.ts'
import { probePortUndeclared } from './rules/probe-port-undeclared.ts'
import { proxyRefuses } from './rules/proxy-refuses.ts'
import { redirectLoop } from './rules/redirect-loop.ts'
import { regexSpreadsOverHost } from './rules/regex-spreads-over-host.ts'
import { rewriteDropsPath } from './rules/rewrite-drops-path.ts'
import { routeInvalid } from './rules/route-invalid.ts'
import { routeNeverMatches } from './rules/route-never-matches.ts'
import { routeNotAttached } from './rules/route-not-attached.ts'
import { routePolicyIgnored } from './rules/route-policy-ignored.ts'
import { routeShadowedByIngress } from './rules/route-shadowed-by-ingress.ts'
import { selectorTooWide } from './rules/selector-too-wide.ts'
import { serviceWithoutEndpoints } from './rules/service-without-endpoints.ts'
import { shadowedPath } from './rules/shadowed-path.ts'
import { snippetInvalid } from './rules/snippet-invalid.ts'
import { snippetUse } from './rules/snippet-use.ts'
import { sourceRangesOneFamily } from './rules/source-ranges-one-family.ts'
import { targetPortUndeclared } from './rules/target-port-undeclared.ts'
import { tlsCertificateUnusable } from './rules/tls-certificate-unusable.ts'
import { tlsSecretConflict } from './rules/tls-secret-conflict.ts'
import { tlsSecretMissing } from './rules/tls-secret-missing.ts'

/** All lint rules, sorted by name. */
export const lintRules: readonly LintRule[] = [
  annotationRefused,
  annotationUnknown,
  authServiceUnreachable,
  authSigninLoop,
  canaryReachesElsewhere,
  canaryWithoutMain,
  clientAddressLost,
  corsCredentialsForAnyOrigin,
  defaultBackendOfHosts,
  duplicateClusterIp,
  duplicateNodePort,
  externalIpsTaken,
  externalNameLoop,
  familyWithoutEndpoints,
  gatewayInvalid,
  gatewayNeedsService,
  gatewayOptionsIgnored,
  grpcRouteShadowed,
  headlessWithoutReady,
  hostClaimedElsewhere,
  httpsPortAsHttp,
  ingressBackendMissing,
  ingressOfNobody,
  localPolicyBlackhole,
  ndotsCost,
  nodePortBypassesRanges,
  pathTypeRefused,
  plainHttpDespiteTls,
  policyBlocksDns,
  policyNamesServicePort,
  policySelectsNothing,
  policyTargetMissing,
  portNameMismatch,
  probePortUndeclared,
  proxyRefuses,
  redirectLoop,
  regexSpreadsOverHost,
  rewriteDropsPath,
  routeInvalid,
  routeNeverMatches,
  routeNotAttached,
  routePolicyIgnored,
  routeShadowedByIngress,
  selectorTooWide,
  serviceWithoutEndpoints,
  shadowedPath,
  snippetInvalid,
  snippetUse,
  sourceRangesOneFamily,
  targetPortUndeclared,
  tlsCertificateUnusable,
  tlsSecretConflict,
  tlsSecretMissing,
]
