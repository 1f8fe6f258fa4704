// Lint rule `gateway-options-ignored`: reports TLS options that are meant for another Gateway API implementation and
// that ingress-ts ignores.

import { ignoredOptionsCondition } from '@kubewire/kube-model/gateway'
import { exampleRoute, gatewayFindings } from '../gateway-findings.ts'
import type { LintRule } from '../lint-rule.ts'

export const gatewayOptionsIgnored: LintRule = {
  id: 'gateway-options-ignored',
  severity: 'warning',
  summary: 'a listener or BackendTLSPolicy has TLS options, which ingress-ts ignores',
  docs: "Each implementation defines its own options, and ingress-ts has none. Set `ssl-protocols` and `ssl-ciphers` for all listeners in the controller's ConfigMap.",
  example: exampleRoute({
    listener:
      'protocol: HTTPS, port: 443, tls: {certificateRefs: [{name: shop}], options: {example.org/min-version: "1.3"}}',
  }),
  check: (snapshot) => gatewayFindings(snapshot, ({ type }) => type === ignoredOptionsCondition),
}
