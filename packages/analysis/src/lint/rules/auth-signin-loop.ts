// Lint rule `auth-signin-loop`: reports an `auth-signin` page that is itself protected by the same `auth-url`, so that
// clients without a session are redirected in a loop. It simulates a request to each path, and then to its sign-in URL.
// The simulation assumes that every backend has an endpoint.

import { type ClusterSnapshot, printRef, snapshotOf, sortedObjects } from '@kubewire/kube-model'
import { anyHostname } from '@kubewire/kube-model/gateway'
import { once } from '@kubewire/kube-model/internal'
import type { Model } from '@kubewire/nginx-gen'
import { translateInput } from '../../input/ingress-input.ts'
import { buildAssumedSecrets } from '../../input/referenced-secrets.ts'
import { servedRules } from '../../input/served-routes.ts'
import { findLoopingSignInUrl } from '../../layers/sign-in-loop.ts'
import { annotationOf, annotationPath } from '../ingress-annotations.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'
import { nginxModelOf, withDummyEndpoints } from '../translation-of.ts'

export const authSigninLoop: LintRule = {
  id: 'auth-signin-loop',
  severity: 'warning',
  summary: 'the sign-in page of an Ingress or route is behind the same authentication',
  docs:
    '`auth-url` applies to every path of its Ingress. If one of them serves the `auth-signin` URL, the sign-in page ' +
    'redirects to itself. Serve that path from a second Ingress without `auth-url`.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: front
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/auth-url: https://sso.example.org/verify
    nginx.ingress.kubernetes.io/auth-signin: http://$host/oauth2/start
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example.org
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: tea, port: {number: 80}}}}]}
`,
  check: (snapshot) => {
    const model = nginxModelOf(snapshot)
    const completed = once(() => withAssumedLogins(snapshot, model))
    const ofIngresses = sortedObjects(snapshot.ingresses).flatMap((ingress) => {
      const hasAnnotation = annotationOf(ingress, 'auth-signin') !== undefined
      if (!hasAnnotation && !model.settings['global-auth-signin']) return []
      // A rule without a host, or with a wildcard, needs a concrete name for the request.
      const loopingSignInUrls = (ingress.spec?.rules ?? []).flatMap(({ host = 'unknown.example.org', http }) =>
        (http?.paths ?? []).flatMap(
          ({ path = '/' }) =>
            findLoopingSignInUrl(withDummyEndpoints(completed()), {
              scheme: 'https',
              host: host.replace(/^\*/, 'any'),
              path,
            }) ?? [],
        ),
      )
      return loopingSignInUrls.slice(0, 1).map((page) => {
        // If the URL comes from the ConfigMap's `global-auth-signin`, the Ingress has no field to point to.
        return finding(ingress, hasAnnotation ? annotationPath('auth-signin') : '', loopMessage(page))
      })
    })
    return [...ofIngresses, ...(model.gateway?.ports.length ? routeFindings(completed()) : [])]
  },
}

const loopMessage = (page: string): string =>
  `the sign-in page ${page} is behind the same authentication, so clients are redirected in a loop`

/** Without its password Secret, a path denies every request, which would hide what it does once the Secret exists. */
function withAssumedLogins(snapshot: ClusterSnapshot, model: Model): Model {
  const assumed = buildAssumedSecrets([{ snapshot }])
  if (assumed.length === 0) return model
  const { secrets } = snapshotOf([...snapshot.secrets, ...assumed])
  const { gateway, ...completed } = translateInput({ ...snapshot, secrets }, model.options).value
  const served = new Set(model.gateway?.ports.map((port) => printRef(port.gateway)))
  const ports = gateway?.ports.filter((port) => served.has(printRef(port.gateway))) ?? []
  return gateway ? { ...completed, gateway: { ...gateway, ports } } : completed
}

/** Returns at most one finding for each route. */
function routeFindings(model: Model): readonly LintFinding[] {
  const { ports = [], features = {} } = model.gateway ?? {}
  const allFeatures = [...Object.values(features), ...ports.flatMap(({ policy }) => (policy ? [policy.features] : []))]
  if (allFeatures.every((one) => one['external-auth'] === undefined)) return []
  const findings = new Map<string, LintFinding>()
  for (const port of ports)
    for (const { route, hostname, match, ruleIndex } of servedRules({ gateway: { ports: [port] } })) {
      if (findings.has(printRef(route))) continue
      const host = hostname === anyHostname ? 'unknown.example.org' : hostname.replace(/^\*/, 'any')
      const request = { scheme: port.scheme, port: port.port, host, path: match.path || '/' }
      const page = findLoopingSignInUrl(withDummyEndpoints(model), request, port.gateway)
      if (page !== undefined)
        findings.set(printRef(route), { object: route, path: `spec.rules[${ruleIndex}]`, message: loopMessage(page) })
    }
  return [...findings.values()]
}
