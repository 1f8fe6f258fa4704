// Lint rule `rewrite-drops-path`: reports a `rewrite-target` that sends every request to the same backend path, because
// it uses no capture group or one that the Ingress path lacks.

import { type ClusterSnapshot, type Ingress, sortedObjects } from '@kubewire/kube-model'
import { isCanary } from '@kubewire/nginx-gen/internal'
import { exampleIngress, exampleService } from '../example-objects.ts'
import { annotationOf, annotationPath } from '../ingress-annotations.ts'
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
      .flatMap((ingress) => checkIngress(snapshot, ingress)),
}

/** Reports only the first affected path, because the annotation applies to the whole Ingress. */
function checkIngress(snapshot: ClusterSnapshot, ingress: Ingress): readonly LintFinding[] {
  const scheme = (ingress.spec?.tls ?? []).length > 0 ? 'https' : 'http'
  const findings: LintFinding[] = []
  for (const { host = 'unknown.example.org', http } of ingress.spec?.rules ?? []) {
    for (const { path = '/', pathType } of http?.paths ?? []) {
      // An Exact path stands for a single request path, so there is no remainder to drop.
      if (pathType === 'Exact') continue
      const prefix = literalPrefixOf(path)
      if (prefix === undefined) continue
      const backendPath = collapsedBackendPath(snapshot, scheme, host, prefix)
      if (backendPath === undefined) continue
      const message = `${host}${prefix}/a and ${prefix}/b both reach the backend as ${backendPath}`
      findings.push(finding(ingress, annotationPath('rewrite-target'), message))
    }
  }
  return findings.slice(0, 1)
}

/**
 * Returns the literal start of a path without a trailing slash, such as `/tea` for `/tea/(.*)`. Returns `undefined` if
 * the path continues with a group of literal text, such as `/(tea|coffee)`, which the sample requests would not match.
 */
function literalPrefixOf(path: string): string | undefined {
  const [prefix = ''] = /^[\w/.-]*/.exec(path) ?? []
  if (/^\(\w/.test(path.slice(prefix.length))) return undefined
  return prefix.replace(/\/$/, '')
}

/**
 * Simulates two sample requests below `prefix`, such as `/tea/a` and `/tea/b`. Returns the path that the backend
 * receives if it is the same for both, which means that the rewrite drops what follows the prefix.
 */
function collapsedBackendPath(
  snapshot: ClusterSnapshot,
  scheme: 'http' | 'https',
  host: string,
  prefix: string,
): string | undefined {
  const [first, second] = [`${prefix}/a`, `${prefix}/b`].map((path) => {
    const outcome = simulateRequestOutcome(snapshot, { scheme, host: host.replace(/^\*/, 'any'), path })
    // A request that is not proxied keeps its own path, so the two results differ and nothing is reported.
    return outcome.kind === 'proxy' ? outcome.path : path
  })
  return first === second ? first : undefined
}
