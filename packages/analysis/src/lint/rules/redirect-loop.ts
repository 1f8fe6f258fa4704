// Lint rule `redirect-loop`: reports Ingress redirects that form a loop. It simulates a request and follows each
// redirect through the configuration.

import { type Ingress, sortedObjects } from '@kubewire/kube-model'
import type { RequestOutcome, SimulatedRequest } from '@kubewire/nginx-gen'
import { annotationOf } from '../ingress-annotations.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'
import { simulateRequestOutcome } from '../translation-of.ts'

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
    const simulate = (request: SimulatedRequest): RequestOutcome => simulateRequestOutcome(snapshot, request)
    return redirecting.flatMap((ingress) => {
      const findings = startingRequestsOf(ingress).flatMap(({ request, field }): LintFinding[] => {
        const urls = findRedirectLoop(request, simulate)
        return urls === undefined ? [] : [finding(ingress, field, `redirect loop: ${urls.join(' → ')}`)]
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

interface StartingRequest {
  readonly request: SimulatedRequest
  /** The Ingress field that the request was derived from, such as `spec.rules[0].http.paths[1]`. */
  readonly field: string
}

/**
 * Returns an HTTP request for each path of the Ingress, and one for `/`, which `app-root` redirects. A missing or
 * wildcard host is replaced by an example: `*.example.org` becomes `any.example.org`.
 */
function startingRequestsOf({ spec }: Ingress): StartingRequest[] {
  const starts: StartingRequest[] = []
  for (const [ruleIndex, { host = 'unknown.example.org', http }] of (spec?.rules ?? []).entries()) {
    for (const [pathIndex, { path: declaredPath = '/' }] of (http?.paths ?? []).entries()) {
      const field = `spec.rules[${ruleIndex}].http.paths[${pathIndex}]`
      for (const path of new Set([declaredPath, '/']))
        starts.push({ request: { scheme: 'http', host: host.replace(/^\*/, 'any'), path }, field })
    }
  }
  return starts
}

/**
 * Follows redirects from `start`. Returns the URLs of the loop, with the first repeated at the end, or `undefined` if
 * there is none among the first ten URLs.
 */
function findRedirectLoop(
  start: SimulatedRequest,
  simulate: (request: SimulatedRequest) => RequestOutcome,
): readonly string[] | undefined {
  const urls = [urlOf(start)]
  let request = start
  while (urls.length < 10) {
    const redirected = redirectedRequest(request, simulate(request))
    if (redirected === undefined) return undefined
    request = redirected
    const loopStart = urls.indexOf(urlOf(request))
    urls.push(urlOf(request))
    if (loopStart >= 0) return urls.slice(loopStart)
  }
  return undefined
}

/** Returns the client's next request, or `undefined` if the outcome is not a redirect to an HTTP(S) URL. */
function redirectedRequest(request: SimulatedRequest, outcome: RequestOutcome): SimulatedRequest | undefined {
  // A redirect is a response from nginx itself (the kind `answer`) that has a Location header.
  if (outcome.kind !== 'answer' || outcome.location === undefined) return undefined
  if (!URL.canParse(outcome.location, urlOf(request))) return undefined
  const { protocol, host, pathname, search } = new URL(outcome.location, urlOf(request))
  if (protocol !== 'http:' && protocol !== 'https:') return undefined
  return { scheme: protocol === 'https:' ? 'https' : 'http', host, path: `${pathname}${search}` }
}

function urlOf({ scheme, host, path }: SimulatedRequest): string {
  return `${scheme}://${host}${path}`
}
