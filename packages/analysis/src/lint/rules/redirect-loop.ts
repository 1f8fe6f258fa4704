// Lint rule `redirect-loop`: reports Ingress redirects that form a loop. It simulates a request and follows each
// redirect through the configuration.

import { type Ingress, sortedObjects } from '@kubewire/kube-model'
import type { RequestOutcome, SimulatedRequest } from '@kubewire/nginx-gen'
import { annotationOf } from '../ingress-annotations.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'
import { outcomeOf } from '../translation-of.ts'

export const redirectLoop: LintRule = {
  id: 'redirect-loop',
  severity: 'error',
  summary: 'an Ingress has a redirect loop',
  docs:
    'Browsers give up after about twenty redirects. The usual cause is a `permanent-redirect` or ' +
    '`temporal-redirect` to a URL that the same Ingress serves. Put the redirect in an Ingress with a different ' +
    'host or path.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: front
  namespace: shop
  annotations: {nginx.ingress.kubernetes.io/permanent-redirect: "http://shop.example.org/new"}
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example.org
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: tea, port: {number: 80}}}}]}
`,
  check: (snapshot) => {
    const redirecting = sortedObjects(snapshot.ingresses).filter((ingress) =>
      redirectAnnotations.some((name) => annotationOf(ingress, name) !== undefined),
    )
    if (redirecting.length === 0) return []
    const simulate = (request: SimulatedRequest): RequestOutcome => outcomeOf(snapshot, request)
    return redirecting.flatMap((ingress) => {
      const findings = startingRequestsOf(ingress).flatMap(({ request, path }): LintFinding[] => {
        const urls = loopFrom(request, simulate)
        return urls === undefined ? [] : [finding(ingress, path, `redirect loop: ${urls.join(' → ')}`)]
      })
      // Several requests may lead into the same loop, so report only the first finding for each Ingress.
      return findings.slice(0, 1)
    })
  },
}

// The redirect annotations that make an Ingress a starting point. From there, redirects of any cause are followed.
const redirectAnnotations = [
  'permanent-redirect',
  'temporal-redirect',
  'app-root',
  'from-to-www-redirect',
  'force-ssl-redirect',
]

interface Start {
  readonly request: SimulatedRequest
  /** The field path of the Ingress rule that the request was derived from. */
  readonly path: string
}

/**
 * Returns an HTTP request for each path of the Ingress, and one for `/`, which `app-root` redirects. A missing or
 * wildcard host is replaced by an example: `*.example.org` becomes `any.example.org`.
 */
function startingRequestsOf({ spec }: Ingress): Start[] {
  return (spec?.rules ?? []).flatMap(({ host = 'unknown.example.org', http }, ruleIndex) =>
    (http?.paths ?? []).flatMap(({ path = '/' }, pathIndex) =>
      [...new Set([path, '/'])].map((target) => ({
        request: { scheme: 'http', host: host.replace(/^\*/, 'any'), path: target },
        path: `spec.rules[${ruleIndex}].http.paths[${pathIndex}]`,
      })),
    ),
  )
}

/**
 * Follows redirects from `start`. Returns the URLs of the loop, with the first repeated at the end, or `undefined` if
 * there is none among the first ten URLs.
 */
function loopFrom(
  start: SimulatedRequest,
  simulate: (request: SimulatedRequest) => RequestOutcome,
): readonly string[] | undefined {
  const urls = [urlOf(start)]
  for (let request = start; urls.length < 10; ) {
    const outcome = simulate(request)
    // A redirect is a response from nginx itself (the kind `answer`) that has a Location header.
    if (outcome.kind !== 'answer' || outcome.location === undefined) return undefined
    const target = URL.canParse(outcome.location, urlOf(request))
      ? new URL(outcome.location, urlOf(request))
      : undefined
    if (target === undefined || !/^https?:$/.test(target.protocol)) return undefined
    const scheme = target.protocol === 'https:' ? 'https' : 'http'
    request = { scheme, host: target.host, path: `${target.pathname}${target.search}` }
    const loopStart = urls.indexOf(urlOf(request))
    urls.push(urlOf(request))
    if (loopStart >= 0) return urls.slice(loopStart)
  }
  return undefined
}

function urlOf({ scheme, host, path }: SimulatedRequest): string {
  return `${scheme}://${host}${path}`
}
