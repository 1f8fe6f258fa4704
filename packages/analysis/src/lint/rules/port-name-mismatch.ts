// Lint rule `port-name-mismatch`: reports a Service port whose name is in none of the Service's non-empty
// EndpointSlices. kube-proxy and ingress-nginx match ports by name, so the port has no endpoints. Headless Services and
// those without any endpoints are skipped.

import { printRef, type Service, sortedObjects } from '@kubewire/kube-model'
import { type PodIndex, podIndex } from '../../input/pod-index.ts'
import { declaredPorts, whyNoNamedPort } from '../../input/pod-ports.ts'
import { endpointSlicesOf } from '../../input/slices-of.ts'
import { finding, type LintRule } from '../lint-rule.ts'

export const portNameMismatch: LintRule = {
  id: 'port-name-mismatch',
  severity: 'error',
  summary: 'a Service port has a name that its EndpointSlices do not have',
  docs:
    'Service ports are matched to EndpointSlice ports by name. The port has no endpoints if no container defines ' +
    'its named `targetPort`, or if a manually managed EndpointSlice uses a different name.',
  example: `apiVersion: v1
kind: Service
metadata: {name: tea, namespace: shop}
spec: {ports: [{name: http, port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: tea-1, namespace: shop, labels: {kubernetes.io/service-name: tea}}
addressType: IPv4
ports: [{name: web, port: 8080}]
endpoints: [{addresses: [10.244.1.11]}]
`,
  check: (snapshot, objects = []) =>
    sortedObjects(snapshot.services).flatMap((service) => {
      const slices = endpointSlicesOf(snapshot, service).filter(({ endpoints = [] }) => endpoints.length > 0)
      const names = new Set(slices.flatMap(({ ports = [] }) => ports.map(({ name = '' }) => name)))
      if (slices.length === 0 || service.spec?.clusterIP === 'None') return []
      return (service.spec?.ports ?? []).flatMap(({ name = '', port, targetPort, protocol = 'TCP' }, i) => {
        if (names.has(name)) return []
        // The EndpointSlice controller omits a port whose named `targetPort` no container declares, so report that.
        if (typeof targetPort === 'string') {
          const cause = whyUnresolved(podIndex(objects), service, targetPort, protocol)
          return [finding(service, `spec.ports[${i}].targetPort`, `${cause}: port ${port} has no endpoints`)]
        }
        const message = `no EndpointSlice has a port named "${name}": the Service port has no endpoints`
        return [finding(service, `spec.ports[${i}].name`, message)]
      })
    }),
}

/** Explains why a named targetPort does not resolve: no container has it, or it has another protocol. */
function whyUnresolved(pods: PodIndex, { metadata, spec }: Service, name: string, protocol: string): string {
  const pod = pods
    .select(metadata?.namespace, { matchLabels: spec?.selector ?? {} })
    .find((one) => declaredPorts(one).some((port) => port.name === name && port.protocol !== protocol))
  return pod === undefined
    ? `no container has a port named "${name}"`
    : `${printRef(pod.ref)} ${whyNoNamedPort(pod, name, protocol)}`
}
