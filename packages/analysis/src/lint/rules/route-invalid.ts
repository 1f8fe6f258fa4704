// Lint rule `route-invalid`: reports a Gateway API route rule that the controller drops, or whose requests fail because
// a backend or filter does not resolve.

import { shadowedByHttpRouteType } from '@kubewire/kube-model/internal/gateway'
import { exampleRoute, gatewayFindings, isAttachmentError } from '../gateway-findings.ts'
import type { LintRule } from '../lint-rule.ts'

export const routeInvalid: LintRule = {
  id: 'route-invalid',
  severity: 'error',
  summary: 'a route has an invalid rule, or a backend or filter that does not resolve',
  docs: 'An invalid rule is dropped. Requests to a backend or through an ExtensionRef or ExternalAuth filter that does not resolve get status 500, as do those of a rule whose access rules cannot be combined with those of its Gateway; connections of a TLSRoute or TCPRoute are closed. A backendRef names the `port` of a Service, not its `targetPort`, and a Service in another namespace needs a ReferenceGrant.',
  example: exampleRoute({ port: 8080 }),
  // Two kinds of error have their own lint rule: `route-not-attached` reports attachment errors, and
  // `grpc-route-shadowed` reports a GRPCRoute whose calls go to an HTTPRoute.
  check: (snapshot) =>
    gatewayFindings(
      snapshot,
      (error) =>
        error.object.kind.endsWith('Route') && !isAttachmentError(error) && error.type !== shadowedByHttpRouteType,
    ),
}
