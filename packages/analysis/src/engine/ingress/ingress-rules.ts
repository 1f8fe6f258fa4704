// Helpers for matching requests against Ingress rules, for the commands `kubewire explain` and `kubewire diff`.
//
// `explain` follows a connection step by step, for example from the client to the ingress controller, to a Service and
// to a Pod. A `Hop` is the reported result of one step. A `StepPlan` is a list of hops and of steps that are still to
// run.

import { type ClusterSnapshot, type Ingress, type IngressBackend, refOf } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { unsimulated } from '../../cluster/doubt-reason.ts'
import { createLookup } from '../../input/lookup.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import { failingHop, type Hop, unknownHop } from '../hop.ts'
import { nextStep, type StepPlan } from '../plan.ts'
import type { WebRequest } from '../web/web-request.ts'

/** The prefix of ingress-nginx's annotations. */
export const nginxAnnotationPrefix = 'nginx.ingress.kubernetes.io/'

/** One path or the default backend of an Ingress. A default backend has the `pathType` `default`. */
export interface IngressPathRule {
  readonly ingress: Ingress
  readonly host: string
  readonly path: string
  readonly pathType: string
  /** The rule's field path in the Ingress, such as `spec.rules[0].http.paths[1]`. */
  readonly field: string
  readonly backend: IngressBackend | undefined
}

/**
 * Ranks how closely a rule's host matches: 0 for an exact host, 1 for a wildcard, 2 for a rule without a host, and
 * undefined for no match.
 */
export function rankHostMatch(pattern: string, host: string): number | undefined {
  const rank = patternsThatMatch(host).indexOf(pattern)
  return rank === -1 ? undefined : rank
}

const patternsThatMatch = (host: string): readonly string[] => [host, host.replace(/^[^.]+/, '*'), '']

/** Returns every path and default backend of the Ingresses. */
export function listIngressPathRules(ingresses: readonly Ingress[]): readonly IngressPathRule[] {
  return ingresses.flatMap((ingress) => [...pathRules(ingress), ...defaultBackendRules(ingress)])
}

/** Returns the paths and the default backend of an Ingress that match the host. */
export function listRulesForHost(
  snapshot: ClusterSnapshot,
  ingress: Ingress,
  host: string,
): readonly IngressPathRule[] {
  return rulesWithHost(rulesOf(snapshot.ingresses)(ingress), patternsThatMatch(host))
}

// Cached for each input, because a caller may edit an Ingress and pass it again.
const rulesOf = memoizeByIdentity((_: ClusterSnapshot['ingresses']) =>
  memoizeByIdentity((ingress: Ingress) => listIngressPathRules([ingress])),
)
const rulesWithHost = createLookup(({ host }: IngressPathRule) => [host])

function pathRules(ingress: Ingress): readonly IngressPathRule[] {
  return (ingress.spec?.rules ?? []).flatMap(({ host = '', http }, ruleIndex) =>
    (http?.paths ?? []).map(({ path = '/', pathType = 'ImplementationSpecific', backend }, pathIndex) => {
      const field = `spec.rules[${ruleIndex}].http.paths[${pathIndex}]`
      return { ingress, host, path, pathType, backend, field }
    }),
  )
}

function defaultBackendRules(ingress: Ingress): readonly IngressPathRule[] {
  const backend = ingress.spec?.defaultBackend
  return backend ? [{ ingress, host: '', path: '', pathType: 'default', backend, field: 'spec.defaultBackend' }] : []
}

/**
 * Returns the next step of `explain`, from the controller to a rule's Service. For a backend that is not a Service,
 * returns a hop with the verdict `unknown` instead.
 *
 * @param from - the ingress controller, which opens the connection to the backend
 * @param servicePort - overrides the rule's port. ingress-nginx lets a rule's port match the Service's `targetPort`
 * too. In that case, pass the Service's `port` here.
 */
export function planIngressBackend(
  from: FlowEnd,
  { ingress, field, backend, pathType }: IngressPathRule,
  servicePort?: number,
): StepPlan {
  const owner = refOf(ingress, 'Ingress')
  const { name, port } = backend?.service ?? {}
  const backendField = pathType === 'default' ? field : `${field}.backend`
  // The AWS Load Balancer Controller uses the port name `use-annotation` for a backend that an annotation defines.
  if (name === undefined || port?.name === 'use-annotation')
    return [
      unknownHop('route', {
        what: 'the backend is defined by the controller, not by a Service',
        object: owner,
        field: backendField,
        reason: unsimulated('backend of the controller'),
        fix: "see the controller's documentation",
      }),
    ]
  // The Service is in the Ingress's namespace.
  const service = { ...owner, kind: 'Service', name }
  const reference = {
    owner,
    field: `${backendField}.service`,
    service,
    port: servicePort ?? (port?.name || port?.number),
  }
  return [nextStep('backend', { from, reference })]
}

/**
 * Returns the failure that `explain` reports for a request that matches no path, with up to five of the host's paths.
 */
export function noMatchingPathHop(
  ingress: Ingress,
  rules: readonly IngressPathRule[],
  { path, host }: WebRequest,
): Hop {
  const hostRules = rules.filter((rule) => rankHostMatch(rule.host, host) !== undefined)
  const paths = [...new Set(hostRules.map((rule) => `${rule.path} (${rule.pathType})`))]
  const what = `no path matches ${path}, so the answer is 404`
  return failingHop('route', {
    what,
    object: refOf(ingress),
    field: 'spec.rules',
    message: `${what}; there is ${paths.slice(0, 5).join(', ') || 'none'}`,
    fix: 'add the path, or use pathType Prefix',
  })
}
