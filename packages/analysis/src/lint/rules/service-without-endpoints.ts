// Lint rule `service-without-endpoints`: reports a Service without usable endpoints, unless it is headless or an
// ExternalName. Its name resolves, but connections to it are refused. As in kube-proxy, an endpoint is usable if it is
// ready, or terminating but still serving.

import { sortedObjects } from '@kubewire/kube-model'
import { endpointSlicesOf, usableEndpoints } from '../../input/slices-of.ts'
import type { LintRule } from '../lint-rule.ts'
import { noEndpointsFindingBuilder } from '../no-endpoints.ts'

export const serviceWithoutEndpoints: LintRule = {
  id: 'service-without-endpoints',
  severity: 'warning',
  summary: 'a Service has no ready endpoint',
  docs:
    'The selector matches no ready Pod, so connections are refused (ICMP port unreachable) and Ingress paths ' +
    'return 503. Compare the selector with the Pod labels.',
  example: `apiVersion: v1
kind: Service
metadata: {name: tea, namespace: shop}
spec: {selector: {app: tea}, ports: [{port: 80}]}
`,
  check: (snapshot, objects = []) =>
    sortedObjects(snapshot.services)
      .filter(({ spec }) => spec?.type !== 'ExternalName' && spec?.clusterIP !== 'None')
      .filter((service) => usableEndpoints(endpointSlicesOf(snapshot, service)).length === 0)
      .map(noEndpointsFindingBuilder(snapshot, objects, 'no endpoint is ready: connections to it are refused')),
}
