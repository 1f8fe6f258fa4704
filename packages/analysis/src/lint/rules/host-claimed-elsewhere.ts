// Lint rule `host-claimed-elsewhere`: reports a host or alias that an Ingress claims and the controller ignores,
// because the name belongs to another namespace.

import { finding, type LintRule } from '../lint-rule.ts'
import { translationOf } from '../translation-of.ts'

export const hostClaimedElsewhere: LintRule = {
  id: 'host-claimed-elsewhere',
  severity: 'warning',
  summary: 'a host or alias belongs to another namespace',
  docs:
    'A `server-alias` never takes a host of another Ingress, or the name of an older alias or route. With ' +
    '`--host-ownership`, no claim takes a name that another namespace claimed first. The Ingress is served without that name.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: front, namespace: shop}
spec:
  ingressClassName: nginx
  rules: [{host: shop.example.org}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: blog, namespace: blog, annotations: {nginx.ingress.kubernetes.io/server-alias: shop.example.org}}
spec:
  ingressClassName: nginx
  rules: [{host: blog.example.org}]
`,
  // `translationOf` builds the nginx configuration as the controller would, and reports each ignored name as a problem.
  check: (snapshot) =>
    translationOf(snapshot).problems.flatMap(({ code, object, path, message }) => {
      const ingress = code === 'NGX_HOST_OWNED' ? snapshot.ingresses.get(object.name, object.namespace) : undefined
      return ingress === undefined ? [] : finding(ingress, path, message)
    }),
}
