// Lint rule `regex-spreads-over-host`: reports paths that become regular expressions because another Ingress for the
// same host has `use-regex` or `rewrite-target`. ingress-nginx then renders every location of that host as
// `location ~* "^PATH"`, a case-insensitive prefix match.

import { type Ingress, printRef, refOf } from '@kubewire/kube-model'
import { isCanary } from '@kubewire/nginx-gen/internal'
import { annotationOf } from '../ingress-annotations.ts'
import type { LintFinding, LintRule } from '../lint-rule.ts'
import { nginxModelOf } from '../translation-of.ts'

export const regexSpreadsOverHost: LintRule = {
  id: 'regex-spreads-over-host',
  severity: 'warning',
  summary: 'a regex Ingress changes path matching for other Ingresses on the same host',
  docs:
    'If one Ingress of a host has `use-regex` or `rewrite-target`, all paths of that host become case-insensitive ' +
    'regular expressions. An `Exact` path then matches as a prefix. Move the regex Ingress to its own host, or ' +
    'end the other paths with `$`.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: api
  namespace: shop
  annotations: {nginx.ingress.kubernetes.io/use-regex: "true"}
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example.org
      http: {paths: [{path: "/v[0-9]+", pathType: ImplementationSpecific, backend: {service: {name: api, port: {number: 80}}}}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: front, namespace: shop}
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example.org
      http: {paths: [{path: /admin, pathType: Exact, backend: {service: {name: front, port: {number: 80}}}}]}
`,
  check: (snapshot) => {
    const byRef = new Map([...snapshot.ingresses].map((ingress) => [printRef(refOf(ingress, 'Ingress')), ingress]))
    const findings = new Map<string, LintFinding>()
    // `servers` are the nginx `server` blocks that the controller would generate, one for each host.
    for (const { host, usesRegex, locations } of nginxModelOf(snapshot).servers) {
      if (!usesRegex) continue
      const ingresses = [...new Set(locations.map(({ route }) => route.ingress).filter((ref) => ref !== undefined))]
      const cause = ingresses.find((ref) => wantsRegex(byRef.get(printRef(ref))))
      if (cause === undefined) continue
      for (const { route, field } of locations) {
        // Skip locations that come from no Ingress, and `/`, which as a prefix matches every path anyway.
        if (route.ingress === undefined || route.rulePath === '/') continue
        // An ACME challenge is never a regex.
        if (route.match !== 'regex') continue
        if (wantsRegex(byRef.get(printRef(route.ingress)))) continue
        const message = `${host}${route.rulePath} matches as a case-insensitive prefix, because ${printRef(cause)} uses regex paths`
        findings.set(`${printRef(route.ingress)} ${field}`, { object: route.ingress, path: field, message })
      }
    }
    return [...findings.values()]
  },
}

/** Reports whether an Ingress itself enables regex paths. ingress-nginx ignores both annotations on a canary. */
function wantsRegex(ingress: Ingress | undefined): boolean {
  if (ingress === undefined || isCanary(ingress)) return false
  return annotationOf(ingress, 'use-regex') === 'true' || (annotationOf(ingress, 'rewrite-target') ?? '') !== ''
}
