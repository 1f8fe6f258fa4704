// Lint rule `external-ips-taken`: reports Services with `externalIPs`. Every node intercepts traffic to such an
// address, regardless of who owns it (CVE-2020-8554).

import { sortedObjects } from '@kubewire/kube-model'
import { finding, type LintRule } from '../lint-rule.ts'

export const externalIpsTaken: LintRule = {
  id: 'external-ips-taken',
  severity: 'warning',
  summary: 'a Service uses externalIPs',
  docs:
    'Kubernetes does not verify who owns an external IP. Traffic from Pods and nodes to that address goes to this ' +
    'Service, so anyone who can write Services can intercept connections (CVE-2020-8554). ' +
    '`loadBalancerSourceRanges` does not apply to it. Use a load balancer, or forbid the field with the ' +
    'DenyServiceExternalIPs admission plugin.',
  example: `apiVersion: v1
kind: Service
metadata: {name: tea, namespace: shop}
spec: {externalIPs: [198.51.100.7], ports: [{port: 80}]}
`,
  check: (snapshot) =>
    sortedObjects(snapshot.services)
      // kube-proxy ignores ExternalName Services.
      .filter(({ spec }) => (spec?.externalIPs ?? []).length > 0 && spec?.type !== 'ExternalName')
      .map((service) => {
        const addresses = (service.spec?.externalIPs ?? []).join(', ')
        return finding(
          service,
          'spec.externalIPs',
          `every node routes connections for ${addresses} to this Service, regardless of who owns the address`,
        )
      }),
}
