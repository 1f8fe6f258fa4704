// Lint rule `shadowed-path`: reports two Ingress rules with the same host and path. The controller serves the older
// one. `translationOf` runs the controller's translation of Ingresses into nginx servers, which reports each path that
// loses as an `NGX_CONFLICT` problem. In it, `object` is the Ingress that loses and `related` the one that wins. They
// are the same if one Ingress repeats a path.

import { printRef } from '@kubewire/kube-model'
import type { LintRule } from '../lint-rule.ts'
import { translationOf } from '../translation-of.ts'

export const shadowedPath: LintRule = {
  id: 'shadowed-path',
  severity: 'warning',
  summary: 'two Ingresses define the same host and path',
  docs: 'The oldest Ingress wins a host and path. The API server accepts the newer Ingress, but that path of it has no effect. Manifests have no age, so the order in which they are applied decides.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: a, namespace: shop, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example.org
      http: {paths: [{path: /tea, pathType: Prefix, backend: {service: {name: tea, port: {number: 80}}}}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: b, namespace: shop, creationTimestamp: "2026-02-01T00:00:00Z"}
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example.org
      http: {paths: [{path: /tea, pathType: Prefix, backend: {service: {name: tea, port: {number: 80}}}}]}
`,
  check: (snapshot) =>
    translationOf(snapshot)
      .problems.filter(({ code }) => code === 'NGX_CONFLICT')
      .map(({ object, path, message, related }) => ({
        object,
        path,
        message:
          related && printRef(related) === printRef(object)
            ? 'an earlier path of this Ingress matches the same requests, and is served'
            : `${message}: only the older one is served`,
      })),
}
