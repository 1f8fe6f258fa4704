// Lint rule `default-backend-of-hosts`: points out that `spec.defaultBackend` in an Ingress with rules serves only the
// unmatched paths of that Ingress's hosts. In ingress-nginx, only an Ingress without rules is the catch-all for other
// hosts.

import { printRef } from '@kubewire/kube-model'
import type { LintFinding, LintRule } from '../lint-rule.ts'
import { translationOf } from '../translation-of.ts'

const path = 'spec.defaultBackend'

export const defaultBackendOfHosts: LintRule = {
  id: 'default-backend-of-hosts',
  severity: 'note',
  summary: 'the default backend of an Ingress with rules serves its own hosts only',
  docs:
    '`spec.defaultBackend` is a catch-all only in an Ingress without rules. In an Ingress with rules, it serves ' +
    'unmatched paths of the hosts in those rules; other hosts get the 404 of the controller. On a host with several ' +
    'Ingresses, only the default backend of the oldest one counts.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: front, namespace: shop}
spec:
  ingressClassName: nginx
  defaultBackend: {service: {name: tea, port: {number: 80}}}
  rules:
    - host: shop.example.org
      http: {paths: [{path: /cup, pathType: Prefix, backend: {service: {name: cup, port: {number: 80}}}}]}
`,
  check: (snapshot) => {
    // `model` has the nginx servers that the controller would generate, and `accepted` names the Ingresses it accepts.
    const { value: model, accepted } = translationOf(snapshot)
    // The hosts on which a default backend is in effect, grouped by the Ingress that defines it. A location's `field`
    // is the Ingress field from which it was generated.
    const hostsByIngress = Map.groupBy(
      model.servers.flatMap(({ host, locations }) =>
        locations.filter(({ field }) => field === path).map(({ route }) => ({ host, ingress: route.ingress })),
      ),
      ({ ingress }) => ingress && printRef(ingress),
    )
    return accepted.flatMap((object): LintFinding[] => {
      const { defaultBackend, rules = [] } = snapshot.ingresses.get(object.name, object.namespace)?.spec ?? {}
      if (defaultBackend === undefined || !rules.some(({ host }) => host)) return []
      const hosts = [...new Set(hostsByIngress.get(printRef(object))?.map(({ host }) => host))].join(', ')
      const message =
        hosts === ''
          ? 'the default backend gets no requests: a path / or an older Ingress takes what is left of its hosts'
          : `the default backend serves only unmatched paths of ${hosts}, not other hosts`
      return [{ object, path, message }]
    })
  },
}
