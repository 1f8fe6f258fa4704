// Lint rule `https-port-as-http`: reports an Ingress path for which nginx sends plain HTTP to a Service port that
// appears to expect HTTPS.

import { asPortNumber, type ClusterSnapshot, type ServicePort } from '@kubewire/kube-model'
import type { Backend } from '@kubewire/nginx-gen'
import { backendsByName, findServicePort } from '@kubewire/nginx-gen/internal'
import { annotationOf } from '../ingress-annotations.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'
import { nginxModelOf } from '../translation-of.ts'

export const httpsPortAsHttp: LintRule = {
  id: 'https-port-as-http',
  severity: 'warning',
  summary: 'an Ingress sends plain HTTP to a port that looks like HTTPS',
  docs:
    'Requests go to backends without TLS unless `backend-protocol` is HTTPS or GRPCS. A TLS server then ' +
    'returns "400 The plain HTTP request was sent to HTTPS port" or resets the connection. A canary gets the ' +
    'protocol of its main Ingress.',
  example: `apiVersion: v1
kind: Service
metadata: {name: tea, namespace: shop}
spec: {ports: [{name: https, port: 443}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: front, namespace: shop}
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example.org
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: tea, port: {number: 443}}}}]}
`,
  check: (snapshot) => {
    const model = nginxModelOf(snapshot)
    const backends = backendsByName(model)
    // Keyed by content, because one Ingress path can produce several locations.
    const findings = new Map<string, LintFinding>()
    // `route` has the Ingress and backend of an nginx location, and `field` the position of its path in that Ingress.
    for (const { route, field } of model.servers.flatMap(({ locations }) => locations)) {
      const ingress = route.ingress && snapshot.ingresses.get(route.ingress.name, route.ingress.namespace)
      // Any explicit `backend-protocol`, even HTTP, is taken as deliberate.
      if (ingress === undefined || annotationOf(ingress, 'backend-protocol') !== undefined) continue
      if (annotationOf(ingress, 'ssl-passthrough') === 'true') continue
      const main = backends.get(route.backend)
      // `alternatives[0]` is the canary backend, if there is one.
      for (const backend of [main, backends.get(main?.alternatives[0] ?? '')]) {
        const port = backend && httpsPortOf(snapshot, backend)
        if (port === undefined) continue
        const portFinding = finding(
          ingress,
          `${field}${field === 'spec.defaultBackend' ? '' : '.backend'}.service.port`,
          `port ${port.port} of Service ${backend?.service?.name} gets plain HTTP; set backend-protocol if it expects TLS`,
        )
        findings.set(JSON.stringify(portFinding), portFinding)
      }
    }
    return [...findings.values()]
  },
}

/** Returns the backend's Service port if it is named `https` or has the number 443, unless it forwards to port 80. */
function httpsPortOf({ services }: ClusterSnapshot, backend: Backend): ServicePort | undefined {
  const service = backend.service && services.get(backend.service.name, backend.service.namespace)
  const port = service && findServicePort(service, backend.port)
  const looksLikeHttps = port?.name === 'https' || port?.port === 443
  return looksLikeHttps && asPortNumber(port.targetPort) !== 80 ? port : undefined
}
