// Lint rule `snippet-use`: reports snippet annotations. A snippet is raw nginx configuration, so anyone who can write
// the Ingress can run code with the controller's privileges (CVE-2021-25742). Snippets are off by default since
// ingress-nginx 1.9.

import { sortedEntries, sortedObjects } from '@kubewire/kube-model'
import { finding, type LintRule } from '../lint-rule.ts'

export const snippetUse: LintRule = {
  id: 'snippet-use',
  severity: 'warning',
  summary: 'an Ingress uses a snippet annotation',
  docs:
    'A snippet is raw nginx configuration that runs with the privileges of the controller, which can read every ' +
    'Secret. It is rejected unless the ConfigMap has `allow-snippet-annotations: "true"` and ' +
    '`annotations-risk-level: Critical`. Most snippets can be ' +
    'replaced with a dedicated annotation.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: front, namespace: shop, annotations: {nginx.ingress.kubernetes.io/server-snippet: "return 200;"}}
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example.org
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: tea, port: {number: 80}}}}]}
`,
  check: (snapshot) =>
    sortedObjects(snapshot.ingresses).flatMap((ingress) =>
      sortedEntries(ingress.metadata?.annotations)
        .filter(([key]) => /\/(?:.*-)?snippet$/.test(key))
        .map(([key]) =>
          finding(
            ingress,
            `metadata.annotations["${key}"]`,
            'snippets run with the privileges of the controller, and are rejected without allow-snippet-annotations',
          ),
        ),
    ),
}
