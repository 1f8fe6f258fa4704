// Lint rule `canary-without-main`: reports a canary Ingress that has no matching main Ingress. In ingress-nginx a
// canary is only an alternative backend of an existing path, so its own paths are then not served.

import { type ClusterSnapshot, compareText, type ObjectRef, printRef } from '@kubewire/kube-model'
import { exampleIngress, exampleService, tenPercentCanary } from '../example-objects.ts'
import type { LintRule } from '../lint-rule.ts'
import { nginxModelOf, translationOf } from '../translation-of.ts'

export const canaryWithoutMain: LintRule = {
  id: 'canary-without-main',
  severity: 'error',
  summary: 'a canary Ingress has no matching main Ingress',
  docs:
    'A canary Ingress needs a non-canary Ingress with the same host, path and `pathType`, and a different ' +
    'Service on at least one path. Its other paths may repeat those of the main Ingress, and then have no effect.',
  example:
    exampleService('tea-next') +
    exampleIngress({
      name: 'front-canary',
      annotations: tenPercentCanary,
      rules: [['shop.example.org', '/', 'tea-next']],
    }),
  // `translationOf` builds the nginx configuration as ingress-nginx would, and reports canary problems as `NGX_CANARY`.
  // A problem's `fallback` says what the controller does instead.
  check: (snapshot) =>
    translationOf(snapshot)
      .problems.filter(({ code }) => code === 'NGX_CANARY')
      .map(({ object, path, message, fallback }) => ({
        object,
        path,
        message: `${message}; ${fallback}`,
        // If nothing serves the canary's hosts, the main Ingress may be in other files. `ifIncomplete` then turns the
        // finding into a note with that text, unless the input is known to be complete.
        ...(hasServedHost(snapshot, object)
          ? {}
          : { ifIncomplete: 'the main Ingress of this canary is not in the files; it must be defined elsewhere' }),
      }))
      .sort((a, b) => compareText(printRef(a.object), printRef(b.object))),
}

/**
 * Reports whether another Ingress serves a path on one of the canary's hosts. If so, the main Ingress is assumed to be
 * in the files, but with paths that do not match the canary's.
 */
function hasServedHost(snapshot: ClusterSnapshot, { name, namespace }: ObjectRef): boolean {
  // A rule without a host belongs to nginx's catch-all server, `_`. The `/` location that a server gets if no rule
  // defines one (`isDefaultBackend`) does not count as a served path.
  const hosts = (snapshot.ingresses.get(name, namespace)?.spec?.rules ?? []).map(({ host }) => host || '_')
  return nginxModelOf(snapshot).servers.some(
    ({ host, locations }) => hosts.includes(host) && locations.some(({ isDefaultBackend }) => !isDefaultBackend),
  )
}
