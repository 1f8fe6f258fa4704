// Lint rule `rewrite-drops-path`: reports a `rewrite-target` that sends every request to the same backend path, because
// it uses no capture group or one that the Ingress path lacks.

import { sortedObjects } from '@kubewire/kube-model'
import { exampleIngress, exampleService } from '../example-objects.ts'
import { annotationOf, annotationPath, isCanary } from '../ingress-annotations.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'
import { simulateRequestOutcome } from '../translation-of.ts'

export const rewriteDropsPath: LintRule = {
  id: 'rewrite-drops-path',
  severity: 'warning',
  summary: 'rewrite-target rewrites every request to the same path',
  docs:
    'Since ingress-nginx 0.22, `rewrite-target` replaces the whole path, not just the prefix. To keep the rest, ' +
    'use a capture group: path `/tea(/|$)(.*)` with `rewrite-target: /$2`.',
  example:
    exampleService('tea') +
    exampleIngress({
      annotations: 'nginx.ingress.kubernetes.io/rewrite-target: /',
      rules: [['shop.example.org', '/tea', 'tea']],
    }),
  check: (snapshot) =>
    sortedObjects(snapshot.ingresses)
      .filter((ingress) => (annotationOf(ingress, 'rewrite-target') ?? '') !== '' && !isCanary(ingress))
      .flatMap((ingress) => {
        const hasTls = (ingress.spec?.tls ?? []).length > 0
        const findings = (ingress.spec?.rules ?? []).flatMap(({ host = 'unknown.example.org', http }) =>
          (http?.paths ?? []).flatMap(({ path = '/', pathType }): LintFinding[] => {
            // An Exact path stands for a single request path, so there is no remainder to drop.
            if (pathType === 'Exact') return []
            const [literalPrefix = ''] = /^[\w/.-]*/.exec(path) ?? []
            // Skip a path that continues with a group of literal text, such as `/(tea|coffee)`. The two sample requests
            // below would not match it.
            if (/^\(\w/.test(path.slice(literalPrefix.length))) return []
            const base = literalPrefix.replace(/\/$/, '')
            // Simulate two different requests below the rule's literal prefix, such as `/tea/a` and `/tea/b`. If the
            // backend receives the same path for both, the rewrite drops what follows the prefix.
            const [firstBackendPath, secondBackendPath] = [`${base}/a`, `${base}/b`].map((target) => {
              const request = {
                scheme: hasTls ? 'https' : 'http',
                host: host.replace(/^\*/, 'any'),
                path: target,
              } as const
              const outcome = simulateRequestOutcome(snapshot, request)
              // A request that is not proxied keeps its own path, so the two results differ and nothing is reported.
              return outcome.kind === 'proxy' ? outcome.path : target
            })
            if (firstBackendPath === undefined || firstBackendPath !== secondBackendPath) return []
            return [
              finding(
                ingress,
                annotationPath('rewrite-target'),
                `${host}${base}/a and ${base}/b both reach the backend as ${firstBackendPath}`,
              ),
            ]
          }),
        )
        // The annotation applies to the whole Ingress, so it is reported once.
        return findings.slice(0, 1)
      }),
}
