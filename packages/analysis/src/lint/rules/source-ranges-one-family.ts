// Lint rule `source-ranges-one-family`: reports a Service whose `loadBalancerSourceRanges` cover only one of its IP
// families. kube-proxy does not restrict a family for which there is no range.

import { finding, type LintRule } from '../lint-rule.ts'
import { portsWithSourceRanges } from '../ranged-ports.ts'

export const sourceRangesOneFamily: LintRule = {
  id: 'source-ranges-one-family',
  severity: 'error',
  summary: 'a dual-stack Service restricts the clients of one address family only',
  docs:
    '`loadBalancerSourceRanges` does not restrict an IP family for which it has no CIDR: a dual-stack Service ' +
    'with only IPv4 ranges allows every IPv6 client. Add a range for the other family.',
  example: `apiVersion: v1
kind: Service
metadata: {name: tea, namespace: shop}
spec: {type: LoadBalancer, ipFamilies: [IPv4, IPv6], loadBalancerSourceRanges: [203.0.113.0/24], ports: [{port: 80}]}
`,
  check: (snapshot) =>
    // There is an entry for each IP family of each Service with source ranges. A port's `sourceRanges` are only those
    // of that family.
    portsWithSourceRanges(snapshot)
      .filter(({ ports }) => ports.some(({ sourceRanges }) => sourceRanges.length === 0))
      .map(({ service, family }) =>
        finding(
          service,
          'spec.loadBalancerSourceRanges',
          `no source range is IPv${family}: every IPv${family} client is allowed`,
        ),
      ),
}
