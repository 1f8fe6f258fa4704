// Lint rule `grpc-route-shadowed`: reports a GRPCRoute whose calls go to an HTTPRoute with a match of equal precedence.
// Each finding comes from a `kubewire/ShadowedByHTTPRoute` condition that the controller would write to the route's
// status.

import { shadowedByHttpRouteType } from '@kubewire/kube-model/internal/gateway'
import { exampleRoute, gatewayFindings } from '../gateway-findings.ts'
import type { LintRule } from '../lint-rule.ts'

export const grpcRouteShadowed: LintRule = {
  id: 'grpc-route-shadowed',
  severity: 'warning',
  summary: 'an HTTPRoute gets the calls of a GRPCRoute',
  docs: "When their matches have the same precedence, an HTTPRoute keeps the gRPC calls if it has access rules or is in another namespace. Name the service in the GRPCRoute's matches, and give it the access rules that it needs.",
  // `exampleRoute` supplies a Gateway and an HTTPRoute. The filter gives that HTTPRoute an access rule: the source IP
  // allowlist in the ConfigMap `office`.
  example: `${exampleRoute({ filter: '{type: ExtensionRef, extensionRef: {group: "", kind: ConfigMap, name: office}}' })}---
apiVersion: v1
kind: ConfigMap
metadata: {name: office, namespace: shop}
data: {allowlist-source-range: 10.0.0.0/8}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: {name: calls, namespace: shop}
spec:
  parentRefs: [{name: edge}]
  hostnames: [shop.example.org]
  rules: [{backendRefs: [{name: tea, port: 80}]}]
`,
  check: (snapshot) => gatewayFindings(snapshot, ({ type }) => type === shadowedByHttpRouteType),
}
