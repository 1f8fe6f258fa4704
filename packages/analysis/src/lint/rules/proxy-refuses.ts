// Lint rule `proxy-refuses`: reports invalid values in a Service or EndpointSlice that kube-proxy omits from its rules.
// In a cluster, only kube-proxy's log shows them.

import { buildRuleset, proxyOptions } from '@kubewire/iptables-gen'
import type { LintFinding, LintRule } from '../lint-rule.ts'

export const proxyRefuses: LintRule = {
  id: 'proxy-refuses',
  severity: 'error',
  summary: 'a Service or EndpointSlice has an invalid value that kube-proxy ignores',
  docs:
    'Invalid addresses, ports and source ranges are omitted from the rules; the rest of the object is used. An ' +
    'omitted source range allows fewer clients, and an omitted endpoint gets no traffic.',
  example: `apiVersion: v1
kind: Service
metadata: {name: tea, namespace: shop}
spec:
  type: LoadBalancer
  loadBalancerSourceRanges: [203.0.113.0/33]
  ports: [{port: 80}]
`,
  check: (snapshot) => {
    // Build kube-proxy's rules for IPv4 and IPv6, for no particular node, only to collect the problems. The map removes
    // those that both families report. `fallback` says what kube-proxy does instead of using the value.
    const findings = new Map<string, LintFinding>()
    for (const family of [4, 6] as const) {
      const { problems } = buildRuleset(snapshot, proxyOptions({ family, nodeName: '' }))
      for (const { object, path, message, fallback } of problems) {
        findings.set(JSON.stringify([object, path, message]), { object, path, message: `${message}; ${fallback}` })
      }
    }
    return [...findings.values()]
  },
}
