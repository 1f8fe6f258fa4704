// Lint rule `route-shadowed-by-ingress`: reports a host that both an Ingress and a Gateway API route name. If the
// Gateway and the Ingress share an address, the Ingress receives the host's requests, except for ACME challenges that
// the route answers.

import { hasIngressHost } from '@kubewire/nginx-gen/gateway'
import type { RestrictedRoute } from '@kubewire/nginx-gen/internal'
import { exampleIngress } from '../example-objects.ts'
import { exampleRoute } from '../gateway-findings.ts'
import { finding, type LintRule } from '../lint-rule.ts'
import { nginxModelOf } from '../translation-of.ts'

export const routeShadowedByIngress: LintRule = {
  id: 'route-shadowed-by-ingress',
  severity: 'note',
  summary: 'an Ingress and a Gateway API route name the same host',
  docs: 'If the Gateway shares the address of the Ingresses, the whole host stays with the Ingress. That is expected during a migration: remove the Ingress to switch the host over.',
  example: `${exampleRoute()}---\n${exampleIngress({ rules: [['shop.example.org', '/', 'tea']] })}`,
  check: (snapshot) => {
    // Routes without a parent Gateway that the controller handles are skipped.
    const model = nginxModelOf(snapshot)
    return (model.gateway?.resolution.routes ?? []).flatMap(
      ({ object, hostnames, parents, challenges }: RestrictedRoute) =>
        hostnames
          .filter((host) => parents.length > 0 && hasIngressHost(model, host))
          // A route that answers an ACME challenge for the host does receive those requests.
          .filter((host) => !challenges?.some((one) => one.host === host))
          .map((host) =>
            finding(
              object,
              'spec.hostnames',
              `an Ingress serves ${host}; on a shared address the route gets no requests for it`,
            ),
          ),
    )
  },
}
