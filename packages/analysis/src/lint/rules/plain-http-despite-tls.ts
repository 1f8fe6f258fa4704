// Lint rule `plain-http-despite-tls`: reports a host with TLS that is also served over plain HTTP, because its HTTPS
// redirect is turned off.

import { sortedObjects } from '@kubewire/kube-model'
import { exampleIngress, exampleService } from '../example-objects.ts'
import { annotationOf, annotationPath } from '../ingress-annotations.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'
import { nginxModelOf, simulateRequestOutcome } from '../translation-of.ts'

export const plainHttpDespiteTls: LintRule = {
  id: 'plain-http-despite-tls',
  severity: 'warning',
  summary: 'a host with TLS is served over plain HTTP too',
  docs:
    'With `ssl-redirect: "false"`, clients that use http:// send cookies and form data unencrypted. Remove the ' +
    'annotation, unless a load balancer terminates TLS in front of nginx.',
  example:
    exampleService('tea') +
    exampleIngress({
      annotations: 'nginx.ingress.kubernetes.io/ssl-redirect: "false", cert-manager.io/issuer: example',
      tls: '{hosts: [shop.example.org], secretName: shop-tls}',
      rules: [['shop.example.org', '/', 'tea']],
    }),
  check: (snapshot) =>
    sortedObjects(snapshot.ingresses)
      .filter((ingress) => annotationOf(ingress, 'ssl-redirect') === 'false')
      .flatMap((ingress) => {
        // `model.tls.hosts` has the hosts with a certificate.
        const model = nginxModelOf(snapshot)
        return (ingress.spec?.rules ?? []).flatMap(({ host = '', http }): LintFinding[] => {
          const [first] = http?.paths ?? []
          if (first === undefined || !Object.hasOwn(model.tls.hosts, host)) return []
          // Simulate a request for the rule's first path, to confirm that it reaches a backend without a redirect. For
          // a wildcard host, `*.example.org` is requested as `any.example.org`.
          const request = { scheme: 'http', host: host.replace(/^\*/, 'any'), path: first.path ?? '/' } as const
          const outcome = simulateRequestOutcome(snapshot, request)
          return outcome.kind === 'proxy'
            ? [finding(ingress, annotationPath('ssl-redirect'), `http://${host}${request.path} is served without TLS`)]
            : []
        })
      }),
}
