// Lint rule `canary-reaches-elsewhere`: reports a canary that also receives requests for other hosts or paths. A canary
// is attached to the backend of the main path, so it affects every path that uses that backend (ingress-nginx
// mergeAlternativeBackends).

import { type ClusterSnapshot, type Ingress, printRef, sortedObjects } from '@kubewire/kube-model'
import type { Model } from '@kubewire/nginx-gen'
import { defaultBackendName, isCanary } from '@kubewire/nginx-gen/internal'
import { exampleIngress, exampleService, tenPercentCanary } from '../example-objects.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'
import { nginxModelOf, simulateRequestOutcome } from '../translation-of.ts'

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
    const hostPathsReaching = indexCanaryHostPaths(nginxModelOf(snapshot))
    return sortedObjects(snapshot.ingresses)
      .filter((ingress) => isCanary(ingress))
      .flatMap((ingress): LintFinding[] => {
        const declared = declaredPathsAndServices(ingress)
        const reaching = new Set([...declared.services].flatMap(hostPathsReaching))
        const undeclared = [...reaching].filter((hostPath) => !declared.hostPaths.has(hostPath))
        const served = undeclared.filter((hostPath) => mayReachBackend(snapshot, hostPath)).sort()
        if (served.length === 0) return []
        const message = `requests for ${served.join(', ')} also go to this canary: they use the same Service port`
        return [finding(ingress, 'spec.rules', message)]
      })
  },
}

/**
 * Returns a function that lists the hosts and paths, such as `shop.example.org/api`, that send requests to a canary's
 * Service, such as `Service shop/tea-next`.
 *
 * The model has the nginx backends and `server` blocks that the controller would build from the Ingresses. A backend is
 * one Service port. A main backend lists the names of its canary backends in `alternatives`.
 */
function indexCanaryHostPaths({ backends, servers }: Model): (service: string) => readonly string[] {
  const hostPathsOf = indexHostPathsByBackend(servers)
  const canaryBackendsOf = indexCanaryBackendsByService(backends)
  const mainBackendsOf = indexMainBackendsByCanary(backends)
  return (service) => canaryBackendsOf(service).flatMap(mainBackendsOf).flatMap(hostPathsOf)
}

/** Returns a lookup from a backend's name to the hosts and paths that use the backend. */
function indexHostPathsByBackend(servers: Model['servers']): (backend: string) => readonly string[] {
  const hostPaths = servers.flatMap(({ host, locations }) =>
    locations.map(({ route }) => ({ hostPath: `${host}${route.rulePath}`, backend: route.backend })),
  )
  const byBackend = Map.groupBy(hostPaths, ({ backend }) => backend)
  return (backend) => (byBackend.get(backend) ?? []).map(({ hostPath }) => hostPath)
}

/** Returns a lookup from a Service to the names of its canary backends. */
function indexCanaryBackendsByService(backends: Model['backends']): (service: string) => readonly string[] {
  const canaries = backends.flatMap(({ name, canary, service }) =>
    canary && service ? [{ name, service: printRef(service) }] : [],
  )
  const byService = Map.groupBy(canaries, ({ service }) => service)
  return (service) => (byService.get(service) ?? []).map(({ name }) => name)
}

/** Returns a lookup from a canary backend's name to the names of the main backends that it is attached to. */
function indexMainBackendsByCanary(backends: Model['backends']): (canary: string) => readonly string[] {
  const attachments = backends
    .filter(({ name }) => name !== defaultBackendName)
    .flatMap(({ name, alternatives }) => alternatives.map((canary) => ({ main: name, canary })))
  const byCanary = Map.groupBy(attachments, ({ canary }) => canary)
  return (canary) => (byCanary.get(canary) ?? []).map(({ main }) => main)
}

/**
 * Simulates a request for a host and path, such as `shop.example.org/api`. Returns false if nginx responds itself (the
 * outcome `answer`), for example with a redirect, because no canary then receives the request.
 */
function mayReachBackend(snapshot: ClusterSnapshot, hostPath: string): boolean {
  const [, host = '', path = '/'] = /^([^/]*)(.*)$/.exec(hostPath) ?? []
  const scheme = Object.hasOwn(nginxModelOf(snapshot).tls.hosts, host) ? 'https' : 'http'
  // The path may be a regular expression and the host a wildcard, but the request needs concrete values.
  const [literalPrefix = '/'] = /^\/[\w/.-]*/.exec(path) ?? []
  const outcome = simulateRequestOutcome(snapshot, { scheme, host: host.replace(/^\*/, 'any'), path: literalPrefix })
  return outcome.kind !== 'answer'
}

/**
 * Returns what an Ingress declares: its hosts and paths, such as `shop.example.org/api` (the host `_` is nginx's
 * catch-all server), and its Services, in the form of `printRef`.
 */
function declaredPathsAndServices({ metadata, spec }: Ingress): {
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
