// Lint rule `route-never-matches`: reports a route whose every match loses to an equal one of another route.

import { findDuplicateRoutes } from '@kubewire/nginx-gen/internal'
import { exampleRoute } from '../gateway-findings.ts'
import type { LintRule } from '../lint-rule.ts'
import { nginxModelOf } from '../translation-of.ts'

export const routeNeverMatches: LintRule = {
  id: 'route-never-matches',
  severity: 'warning',
  summary: 'every match of a route loses to an equal match of another route',
  docs: 'Of two routes with the same hostname and match, the older one gets the requests, and both are `Accepted`. Manifests have no age, so the order in which they are applied decides. Change the hostnames or matches of one route, or delete it.',
  example: `${exampleRoute()}---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: front-copy, namespace: shop}
spec:
  parentRefs: [{name: edge}]
  hostnames: [shop.example.org]
  rules: [{backendRefs: [{name: tea, port: 80}]}]
`,
  check: (snapshot) =>
    findDuplicateRoutes(nginxModelOf(snapshot)).map(({ object, path, message, fallback }) => ({
      object,
      path,
      message: `${message}; ${fallback}`,
    })),
}
