// Lint rule `auth-service-unreachable`: reports an `auth-url`, or the ConfigMap's `global-auth-url`, whose
// Service cannot be reached. nginx then returns 500 for every request.

import { type ClusterSnapshot, type KubeObject, sortedObjects } from '@kubewire/kube-model'
import { isCanary } from '@kubewire/nginx-gen/internal'
import { configMapsAt, settingRefsOf } from '../../input/settings-references.ts'
import { describeAuthError, resolveAuthService, runsIngressNginx } from '../../layers/external-auth.ts'
import { annotationOf, annotationPath } from '../ingress-annotations.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'
import { nginxModelOf } from '../translation-of.ts'

export const authServiceUnreachable: LintRule = {
  id: 'auth-service-unreachable',
  severity: 'warning',
  summary: 'an auth-url names a Service or port that does not exist',
  docs:
    'If the auth subrequest fails, nginx returns 500. The URL needs a port of the Service, not its `targetPort`. For ' +
    'ingress-nginx it also needs the full name, `NAME.NAMESPACE.svc.cluster.local`. A Service that is not in the files ' +
    'is reported only with `--complete`.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: front
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/auth-url: http://sso.shop.svc.cluster.local/verify
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example.org
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: tea, port: {number: 80}}}}]}
---
apiVersion: v1
kind: Service
metadata: {name: sso, namespace: shop}
spec: {ports: [{port: 4180}]}
`,
  check: (snapshot, objects = []) =>
    authUrlsIn(snapshot).flatMap(({ object, path, url }): readonly LintFinding[] => {
      const service = resolveAuthService(snapshot, url)
      if (service?.error === undefined) return []
      const { what, fix } = describeAuthError(service)
      const baseFinding = finding(object, path, `${what}: requests return 500; ${fix}`)
      // A missing Service may be defined elsewhere. With `needsComplete`, the finding is reported only if the input
      // is known to be the whole cluster.
      if (service.error === 'absent') return [{ ...baseFinding, needsComplete: true }]
      // The error is now a wrong port or a short name, such as `sso.shop.svc`. A wrong port affects every controller. A
      // short name fails in ingress-nginx, but resolves in ingress-ts, this project's controller.
      const isAffected = service.error === 'port' || runsIngressNginx(objects)
      // `undefined` means that the input runs neither controller. Unless the input is the whole cluster, the finding
      // then becomes a note with the text of `ifIncomplete`.
      if (isAffected === undefined)
        return [{ ...baseFinding, ifIncomplete: `${what}, although ingress-ts does; ${fix}` }]
      return isAffected ? [baseFinding] : []
    }),
}

/**
 * Returns the authentication URL of each Ingress, route filter and Gateway and of the controller's ConfigMap, or `''`
 * where none is set. Canary Ingresses are skipped, because their requests are authenticated as the main Ingress specifies.
 */
function authUrlsIn(snapshot: ClusterSnapshot): readonly { object: KubeObject; path: string; url: string }[] {
  // `options.configMap` is the controller's `--configmap` flag, in the form `namespace/name`.
  const [namespace, name = ''] = (nginxModelOf(snapshot).options.configMap ?? '').split('/')
  const configMap = snapshot.configMaps.get(name, namespace)
  const { gateways = [], routes = [] } = nginxModelOf(snapshot).gateway?.resolution ?? {}
  const settingRefs = [...gateways, ...routes].flatMap(({ object }) => settingRefsOf(object))
  return [
    ...[...new Set(configMapsAt(snapshot, settingRefs))].map((object) => ({
      object,
      path: 'data["auth-url"]',
      url: object.data?.['auth-url']?.trim() ?? '',
    })),
    ...sortedObjects(snapshot.ingresses)
      .filter((ingress) => !isCanary(ingress))
      .map((object) => ({ object, path: annotationPath('auth-url'), url: annotationOf(object, 'auth-url') ?? '' })),
    ...(configMap
      ? [{ object: configMap, path: 'data["global-auth-url"]', url: configMap.data?.['global-auth-url'] ?? '' }]
      : []),
  ]
}
