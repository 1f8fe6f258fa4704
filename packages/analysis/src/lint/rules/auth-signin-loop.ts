// Lint rule `auth-signin-loop`: reports an `auth-signin` page that is itself protected by the same `auth-url`, so that
// clients without a session are redirected in a loop. It simulates a request to each path, and then to its sign-in URL.
// The simulation assumes that every backend has an endpoint.

import { sortedObjects } from '@kubewire/kube-model'
import { findLoopingSignInUrl } from '../../layers/sign-in-loop.ts'
import { annotationOf, annotationPath } from '../ingress-annotations.ts'
import { finding, type LintRule } from '../lint-rule.ts'
import { nginxModelOf, withDummyEndpoints } from '../translation-of.ts'

export const authSigninLoop: LintRule = {
  id: 'auth-signin-loop',
  severity: 'warning',
  summary: 'the sign-in page of an Ingress is behind the same authentication',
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
    return sortedObjects(snapshot.ingresses).flatMap((ingress) => {
      const hasAnnotation = annotationOf(ingress, 'auth-signin') !== undefined
      if (!hasAnnotation && !model.settings['global-auth-signin']) return []
      // A rule without a host, or with a wildcard, needs a concrete name for the request.
      const loopingSignInUrls = (ingress.spec?.rules ?? []).flatMap(({ host = 'unknown.example.org', http }) =>
        (http?.paths ?? []).flatMap(
          ({ path = '/' }) =>
            findLoopingSignInUrl(withDummyEndpoints(model), {
              scheme: 'https',
              host: host.replace(/^\*/, 'any'),
              path,
            }) ?? [],
        ),
      )
      return loopingSignInUrls.slice(0, 1).map((page) => {
        const message = `the sign-in page ${page} is behind the same authentication, so clients are redirected in a loop`
        // If the URL comes from the ConfigMap's `global-auth-signin`, the Ingress has no field to point to.
        return finding(ingress, hasAnnotation ? annotationPath('auth-signin') : '', message)
      })
    })
  },
}
