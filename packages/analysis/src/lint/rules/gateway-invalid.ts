// Lint rule `gateway-invalid`: reports a Gateway, ListenerSet, listener or BackendTLSPolicy that the controller would
// not accept, or whose references do not resolve.

import { ignoredOptionsCondition } from '@kubewire/kube-model/gateway'
import { exampleRoute, gatewayFindings } from '../gateway-findings.ts'
import type { LintRule } from '../lint-rule.ts'

export const gatewayInvalid: LintRule = {
  id: 'gateway-invalid',
  severity: 'error',
  summary: 'a Gateway, ListenerSet, listener or BackendTLSPolicy is rejected or has an unresolved reference',
  docs: 'The controller would report the same reason in the status of the object. Listeners need a distinct port and hostname, and a certificate if they terminate TLS. ingress-ts serves the protocols HTTP, HTTPS, TLS, TCP and UDP. A Secret in another namespace needs a ReferenceGrant.',
  example: exampleRoute({ listener: 'protocol: HTTPS, port: 443' }),
  // Other lint rules report errors in routes, and TLS options that the controller ignores.
  check: (snapshot) =>
    gatewayFindings(snapshot, ({ object, type }) => !object.kind.endsWith('Route') && type !== ignoredOptionsCondition),
}
