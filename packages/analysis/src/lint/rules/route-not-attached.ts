// Lint rule `route-not-attached`: reports a Gateway API route that does not attach to one of its parents, or that has
// no parentRefs.

import { unhandledParents } from '../../input/gateway-input.ts'
import { exampleRoute, gatewayFindings, isAttachmentError, rewordAsNotInFiles } from '../gateway-findings.ts'
import { finding, type LintRule } from '../lint-rule.ts'
import { nginxModelOf } from '../translation-of.ts'

export const routeNotAttached: LintRule = {
  id: 'route-not-attached',
  severity: 'error',
  summary: 'a route does not attach to a Gateway that it names',
  docs: "A route attaches to a listener if `sectionName` and `port` select it, `allowedRoutes` admits the route's kind and namespace, and their hostnames intersect. By default a listener admits only routes of its own namespace.",
  example: exampleRoute({ namespace: 'edge' }),
  check: (snapshot) => [
    // The errors that resolving the routes found in `spec.parentRefs`.
    ...gatewayFindings(snapshot, isAttachmentError),
    // Parents that do not exist, and routes without parentRefs. `unhandledParents` also returns the parents of other
    // controllers, which are not errors.
    ...(nginxModelOf(snapshot).gateway?.resolution.routes ?? []).flatMap((route) =>
      route.object.spec?.parentRefs?.length
        ? unhandledParents(snapshot, route)
            .filter(({ isMissing }) => isMissing)
            .map(({ path, message }) =>
              // The last argument is the milder message for files that may not describe the whole cluster.
              finding(route.object, path, `${message}; it does not attach`, rewordAsNotInFiles(message)),
            )
        : finding(route.object, 'spec', 'the route has no parentRefs, so it gets no requests'),
    ),
  ],
}
