// Lint rule `path-type-refused`: reports Exact and Prefix paths with characters that ingress-nginx allows only in
// ImplementationSpecific paths. Its admission webhook rejects such an Ingress (`strict-validate-path-type`, on by
// default since 1.12).

import { type Ingress, quoteFound, sortedObjects } from '@kubewire/kube-model'
import { catchAllHost } from '@kubewire/nginx-gen/internal'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'
import { nginxModelOf } from '../translation-of.ts'

export const pathTypeRefused: LintRule = {
  id: 'path-type-refused',
  severity: 'error',
  summary: 'an Exact or Prefix path has characters that the admission webhook rejects',
  docs:
    'With `strict-validate-path-type` (the default), the admission webhooks of ingress-nginx and ingress-ts allow ' +
    'only letters, digits and `._-/` in Exact and Prefix paths. For a regular expression, use `pathType: ' +
    'ImplementationSpecific` and `use-regex: "true"`.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: front, namespace: shop}
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example.org
      http: {paths: [{path: "/v[0-9]+/", pathType: Prefix, backend: {service: {name: tea, port: {number: 80}}}}]}
`,
  check: (snapshot) => {
    const { settings, servers } = nginxModelOf(snapshot)
    if (!settings['strict-validate-path-type']) return []
    const regexHosts = new Set(servers.flatMap(({ host, usesRegex }) => (usesRegex ? [host] : [])))
    return sortedObjects(snapshot.ingresses).flatMap((ingress) => rejectedPaths(ingress, regexHosts))
  },
}

// The same expression as in ingress-nginx's internal/ingress/inspector.
const plainPath = /^\/[A-Za-z0-9._\-/]*$/

/** `regexHosts` are the hosts whose paths nginx matches as regular expressions. They affect only the message. */
function rejectedPaths(ingress: Ingress, regexHosts: ReadonlySet<string>): readonly LintFinding[] {
  return (ingress.spec?.rules ?? []).flatMap(({ host, http }, ruleIndex) =>
    (http?.paths ?? []).flatMap(({ path = '/', pathType = '' }, pathIndex): LintFinding[] => {
      // A path without a leading slash is skipped, because the API server itself rejects it.
      if (!['Exact', 'Prefix'].includes(pathType) || plainPath.test(path) || !path.startsWith('/')) return []
      const literalMatchNote = regexHosts.has(host || catchAllHost)
        ? ''
        : ', and without use-regex it would be matched literally'
      const message = `${quoteFound(path)} contains special characters: the admission webhook rejects it with pathType ${pathType}${literalMatchNote}`
      return [finding(ingress, `spec.rules[${ruleIndex}].http.paths[${pathIndex}].path`, message)]
    }),
  )
}
