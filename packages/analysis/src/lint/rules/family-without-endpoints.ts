// Lint rule `family-without-endpoints`: reports a Service whose endpoints are all in one IP family, but which has a
// cluster IP in the other, as a dual-stack Service does. Connections over that other family are refused.

import { type IpFamily, parseIp, type Service, sortedObjects } from '@kubewire/kube-model'
import { endpointSlicesOf, usableEndpoints } from '../../input/slices-of.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'

export const familyWithoutEndpoints: LintRule = {
  id: 'family-without-endpoints',
  severity: 'warning',
  summary: 'a Service has no endpoints in one of its IP families',
  docs:
    'The Service has both A and AAAA records. Connections over the family without endpoints are refused (ICMP ' +
    'port unreachable). Make the Pods dual-stack, or set `ipFamilyPolicy: SingleStack`.',
  example: `apiVersion: v1
kind: Service
metadata: {name: tea, namespace: shop}
spec:
  clusterIP: 10.96.4.4
  clusterIPs: [10.96.4.4, "2001:db8::4"]
  ipFamilies: [IPv4, IPv6]
  ipFamilyPolicy: PreferDualStack
  ports: [{port: 80}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: tea-1, namespace: shop, labels: {kubernetes.io/service-name: tea}}
addressType: IPv4
ports: [{port: 8080}]
endpoints: [{addresses: [10.244.1.11]}]
`,
  check: (snapshot) =>
    sortedObjects(snapshot.services).flatMap((service): LintFinding[] => {
      const slices = endpointSlicesOf(snapshot, service)
      const familiesWithEndpoints = ([4, 6] as const).filter(
        (family) => usableEndpoints(slices.filter(({ addressType }) => addressType === `IPv${family}`)).length > 0,
      )
      const [onlyFamily] = familiesWithEndpoints
      if (onlyFamily === undefined || familiesWithEndpoints.length > 1) return []
      return familiesOf(service)
        .filter((family) => family !== onlyFamily)
        .map((family) =>
          finding(service, 'spec.ipFamilies', `no endpoint is IPv${family}: IPv${family} clients are refused`),
        )
    }),
}

/** Returns the IP families of a Service's cluster IPs. A headless Service has none. */
function familiesOf({ spec = {} }: Service): readonly IpFamily[] {
  const texts = spec.clusterIPs ?? [spec.clusterIP ?? '']
  const families = texts.flatMap((text) => parseIp(text)?.family ?? [])
  return [...new Set(families)]
}
