// Lint rule `canary-reaches-elsewhere`: reports a canary that also receives requests for other hosts or paths. A canary
// is attached to the backend of the main path, so it affects every path that uses that backend (ingress-nginx
// mergeAlternativeBackends).

import { type ClusterSnapshot, groupBy, type Ingress, printRef, sortedObjects } from '@kubewire/kube-model'
import { defaultBackendName } from '@kubewire/nginx-gen'
import { exampleIngress, exampleService, tenPercentCanary } from '../example-objects.ts'
import { isCanary } from '../ingress-annotations.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'
import { outcomeOf, translationOf } from '../translation-of.ts'

export const canaryReachesElsewhere: LintRule = {
  id: 'canary-reaches-elsewhere',
  severity: 'warning',
  summary: 'a canary also receives requests for hosts or paths that it does not define',
  docs:
    'A canary is attached to the Service port of the main path, so every other host or path that uses that ' +
    'Service port also sends traffic to the canary. Create a second Service for the same Pods and use it for the ' +
    'path that has the canary.',
  example:
    exampleService('tea', true) +
    exampleService('tea-next', true) +
    exampleIngress({
      rules: [
        ['shop.example.org', '/', 'tea'],
        ['partner.example.org', '/', 'tea'],
      ],
    }) +
    '---\n' +
    exampleIngress({
      name: 'front-canary',
      annotations: tenPercentCanary,
      rules: [['shop.example.org', '/', 'tea-next']],
    }),
  check: (snapshot) => {
    // The nginx backends and `server` blocks that the controller would build from the Ingresses.
    const { backends, servers } = translationOf(snapshot).value
    const hostPaths = servers.flatMap(({ host, locations }) =>
      locations.map(({ route }) => ({ hostPath: `${host}${route.rulePath}`, backend: route.backend })),
    )
    const hostPathsOfBackend = groupBy(hostPaths, ({ backend }) => backend)
    // A backend is one Service port. Only a canary's backend has `canary` set, so the others are grouped under a key
    // that is never looked up. A main backend lists the names of its canary backends in `alternatives`.
    const canaryBackendsByService = groupBy(backends, ({ canary, service }) => canary && service && printRef(service))
    const attachments = backends
      .filter(({ name }) => name !== defaultBackendName)
      .flatMap(({ name, alternatives }) => alternatives.map((canary) => ({ main: name, canary })))
    const attachmentsByCanary = groupBy(attachments, ({ canary }) => canary)
    return sortedObjects(snapshot.ingresses)
      .filter(isCanary)
      .flatMap((ingress): LintFinding[] => {
        // Goes from the canary's Services to its backends, then to the main backends that they are attached to, and
        // then to every host and path of those main backends.
        const declared = declaredBy(ingress)
        const canaryBackends = [...declared.services].flatMap((service) => canaryBackendsByService.get(service) ?? [])
        const undeclaredHostPaths = canaryBackends
          .flatMap(({ name }) => attachmentsByCanary.get(name) ?? [])
          .flatMap(({ main }) => hostPathsOfBackend.get(main) ?? [])
          .map(({ hostPath }) => hostPath)
          .filter((hostPath) => !declared.hostPaths.has(hostPath))
        const served = [...new Set(undeclaredHostPaths)].filter((hostPath) => isServed(snapshot, hostPath)).sort()
        if (served.length === 0) return []
        const message = `requests for ${served.join(', ')} also go to this canary: they use the same Service port`
        return [finding(ingress, 'spec.rules', message)]
      })
  },
}

/**
 * Simulates a request for a host and path. Returns false if nginx responds itself (the outcome `answer`), for example
 * with a redirect, because no canary then receives the request.
 */
function isServed(snapshot: ClusterSnapshot, hostPath: string): boolean {
  const [, host = '', path = '/'] = /^([^/]*)(.*)$/.exec(hostPath) ?? []
  const scheme = Object.hasOwn(translationOf(snapshot).value.tls.hosts, host) ? 'https' : 'http'
  // The path may be a regular expression and the host a wildcard, but the request needs concrete values.
  const [literalPrefix = '/'] = /^\/[\w/.-]*/.exec(path) ?? []
  return outcomeOf(snapshot, { scheme, host: host.replace(/^\*/, 'any'), path: literalPrefix }).kind !== 'answer'
}

/**
 * Returns what an Ingress declares: its hosts and paths, such as `shop.example.org/api` (the host `_` is nginx's
 * catch-all server), and its Services, in the form of `printRef`.
 */
function declaredBy({ metadata, spec }: Ingress): {
  readonly hostPaths: ReadonlySet<string>
  readonly services: ReadonlySet<string>
} {
  const paths = (spec?.rules ?? []).flatMap(({ host = '_', http }) =>
    (http?.paths ?? []).map(({ path = '/', backend }) => ({
      hostPath: `${host}${path}`,
      name: backend?.service?.name ?? '',
    })),
  )
  return {
    hostPaths: new Set(paths.map(({ hostPath }) => hostPath)),
    services: new Set(paths.map(({ name }) => `Service ${metadata?.namespace}/${name}`)),
  }
}
