// Lint rule `cors-credentials-for-any-origin`: reports a route's CORS filter that allows credentials for every origin.

import type { GatewayRoute, RouteFilter } from '@kubewire/kube-model/gateway'
import { gatewayRoutesOf } from '../../input/gateway-input.ts'
import { exampleRoute } from '../gateway-findings.ts'
import { finding, type LintRule } from '../lint-rule.ts'

/** The severity is `note`, because the specification allows this and a public API may intend it. */
export const corsCredentialsForAnyOrigin: LintRule = {
  id: 'cors-credentials-for-any-origin',
  severity: 'note',
  summary: 'a CORS filter lets any site read responses to requests with credentials',
  docs: "With `allowCredentials`, Gateway API answers `*` with the request's own origin, so any site can read what a signed-in user sees. An Ingress with `enable-cors` sends a literal `*`, which browsers reject for such requests, but ingress2gateway converts it to this filter. List the origins, or remove `allowCredentials`.",
  example: exampleRoute({ filter: '{type: CORS, cors: {allowOrigins: ["*"], allowCredentials: true}}' }),
  check: (snapshot) =>
    gatewayRoutesOf(snapshot).flatMap((route) =>
      filtersWithPaths(route)
        .filter(({ filter }) => admitsAnySite(filter))
        .map(({ path }) => finding(route, `${path}.cors`, message)),
    ),
}

const message =
  'any site may send requests with credentials and read the responses; list the origins, or remove allowCredentials'

/** Returns the filters of a route's rules and of their backendRefs, each with its field path. */
function filtersWithPaths({ spec }: GatewayRoute): readonly { filter: RouteFilter; path: string }[] {
  const listAt = (parent: string, filters: readonly RouteFilter[] = []) =>
    filters.map((filter, index) => ({ filter, path: `${parent}.filters[${index}]` }))
  return (spec?.rules ?? []).flatMap(({ filters, backendRefs = [] }, ruleIndex) => [
    ...listAt(`spec.rules[${ruleIndex}]`, filters),
    ...backendRefs.flatMap((ref, index) => listAt(`spec.rules[${ruleIndex}].backendRefs[${index}]`, ref.filters)),
  ])
}

/** Reports whether a filter allows credentials for an origin whose whole host is `*`, such as `*` or `https://*`. */
function admitsAnySite({ cors }: RouteFilter): boolean {
  const isAny = (origin: string): boolean => /^(?:https?:\/\/)?\*(?::\d+)?$/i.test(origin)
  return cors?.allowCredentials === true && (cors.allowOrigins ?? []).some(isAny)
}
