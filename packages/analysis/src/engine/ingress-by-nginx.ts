// A request to an Ingress of ingress-nginx or ingress-ts, through the nginx simulation.

import { creationTimeMs, type Ingress, type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import { type Backend, type Model, type SimulatedRequest, servingBackends } from '@kubewire/nginx-gen'
import type { Controller } from '../input/find-controller.ts'
import { translateInput } from '../input/ingress-input.ts'
import { oncePer } from '../input/knows.ts'
import { explainAnswer } from '../layers/ask-request.ts'
import { simulateIngress } from '../layers/simulate-ingress.ts'
import type { Peer } from '../policy/network-policy.ts'
import type { WebRequest } from './entrance.ts'
import { missingTlsSecret } from './handshake.ts'
import { fails, type Hop, passes, unknown } from './hop.ts'
import { hostRank, nginx, noPath, type Rule, rulesIn, toBackend } from './ingress-rules.ts'
import { accessHop } from './nginx-access.ts'
import type { RouteResult } from './plan.ts'
import { next, type Plan, split } from './plan.ts'
import type { Scene } from './scene.ts'
import { limitsOf, sentByNginx } from './sent-request.ts'

/** Simulates the request. */
export function throughNginx(
  scene: Scene,
  controller: Controller,
  ingresses: readonly Ingress[],
  first: Ingress,
  from: Peer,
  request: WebRequest,
): RouteResult {
  const { value: model, problems, accepted, refused } = controller.translation
  // The controller's Service maps its ports to nginx's.
  const { port: _, ...asked } = { ...request, clientAddress: request.clientIp?.text ?? '192.0.2.99' }
  const trace = simulateIngress(model, asked)
  const { outcome, variables } = trace
  const steps = explainAnswer(asked, trace, model).steps ?? []
  const located = scene.snapshot.ingresses.get(variables['ingress_name'] ?? '', variables['namespace'])
  const errorOf = (ref: ObjectRef): (typeof problems)[number] | undefined =>
    problems.find(({ object, severity }) => severity === 'error' && printRef(object) === printRef(ref))
  const rejected = refused.find((ref) => ingresses.some((one) => printRef(refOf(one)) === printRef(ref)))
  const rules = rulesIn(ingresses)
  if (outcome.kind === 'answer' && outcome.location !== undefined)
    return {
      hops: [passes('route', `answers ${outcome.status} to ${outcome.location}`, [refOf(located ?? first)], steps)],
      location: outcome.location,
    }
  const passed = outcome.kind === 'other' && trace.server === undefined && passthroughRule(model, rules, request.host)
  if (passed) {
    const object = refOf(passed.ingress)
    const what = `${printRef(object)} passes TLS through to Service ${passed.backend?.service?.name}`
    return {
      hops: [passes('route', what, [object], steps), ...toBackend(from, passed)],
      sends: () => sentByNginx(passed.ingress, outcome, request),
    }
  }
  const upstream = model.backends.find(({ name }) => name === variables['proxy_upstream_name'])
  // Without an endpoint of the main backend, nginx answers 503 before it considers a canary.
  const serving =
    upstream?.endpoints.length === 0
      ? [{ backend: upstream, probability: 1 }]
      : servingBackends(model, upstream?.name, asked)
  const here = (rule: Rule): number =>
    Number(rule.ingress === located) +
    Number(rule.path === variables['location_path']) +
    Number(hostRank(rule.host, request.host) !== undefined)
  // The simulation has chosen the backends. A rule only says which field names one.
  const ruleOf = ({ name }: Backend): Rule | undefined =>
    rules.filter((rule) => upstreamOf(rule) === name.replace(/~.*/, '')).sort((a, b) => here(b) - here(a))[0]
  const isUnserved = serving.every(({ backend }) => backend.name === 'upstream-default-backend')
  const isOwnAnswer = outcome.kind === 'answer' && outcome.status !== 404 && serving.length === 0
  // A fault in the client authentication of one Ingress denies the whole host, before any location.
  const verifying = ingresses.find(({ metadata }) => metadata?.annotations?.[`${nginx}auth-tls-secret`] !== undefined)
  const ingress = located ?? (isOwnAnswer ? (verifying ?? first) : undefined)
  if (ingress === undefined || (isUnserved && !isOwnAnswer)) {
    if (rejected === undefined) {
      const counted = new Set(accepted.map(printRef))
      const served = ingresses.filter((one) => counted.has(printRef(refOf(one))))
      const named = served.includes(first) ? first : (served[0] ?? first)
      return { hops: [{ ...(displacedHop(controller, asked) ?? noPath(named, rulesIn(served), request)), steps }] }
    }
    const { path = '', message = '' } = errorOf(rejected) ?? {}
    // Whether snippets and risky annotations are allowed depends on settings that the input may lack.
    const isOpen =
      /snippet|risk/.test(`${path} ${message}`) && !scene.knows('ConfigMap') && model.options.configMap === undefined
    return {
      hops: [
        (isOpen ? unknown : fails)('route', {
          what: `the controller rejects ${printRef(rejected)}${isOpen ? ' under its default settings' : ''}`,
          object: rejected,
          field: path,
          message,
          fix: isOpen ? "add the controller's ConfigMap to the input" : 'correct the field',
          steps,
        }),
      ],
    }
  }
  const object = refOf(ingress)
  for (const rival of undatedRivals(rules, ingress, variables['location_path'], request.host))
    scene.notes.add(`${printRef(refOf(rival))} has the same host and path, and may get the request if it is older`)
  const access = accessHop(scene, model, ingress, trace, request, errorOf(object))
  if (access?.verdict === 'fails') return { hops: [{ ...access, steps }] }
  const missing = request.scheme === 'https' && missingTlsSecret(scene, ingress, request.host)
  if (missing) scene.notes.add(`clients get the default certificate and must skip verification: ${missing.what}`)
  const rewritten = outcome.kind === 'proxy' && outcome.path !== request.path ? `, as ${outcome.path}` : ''
  const names = serving.map(({ backend, probability }) => {
    const name = backend.service?.name ?? ruleOf(backend)?.backend?.service?.name
    return `Service ${name}${serving.length > 1 ? ` (${Number((100 * probability).toPrecision(3))}%)` : ''}`
  })
  const [main] = serving
  const path = main && ruleOf(main.backend)?.pathType === 'default' ? '(default)' : variables['location_path']
  const matched = passes(
    'route',
    `${printRef(object)} path ${path} leads to ${names.join(' and ')}${rewritten}`,
    [object],
    steps,
  )
  const branches = serving.map(({ backend }): Plan => {
    const { service, port } = backend
    // ingress-nginx also accepts the targetPort.
    const ports = (service && scene.snapshot.services.get(service.name, service.namespace)?.spec?.ports) ?? []
    const servicePort =
      ports.find((one) => String(one.port) === port || one.name === port) ??
      ports.find((one) => String(one.targetPort) === port)
    const rule = ruleOf(backend)
    if (rule !== undefined) return toBackend(from, rule, servicePort?.port)
    // Only the annotation default-backend gives a location a backend that no rule names.
    const field = `metadata.annotations["${nginx}default-backend"]`
    scene.notes.add(`the backend of ${printRef(object)} has no endpoint, so its default-backend annotation applies`)
    return [
      next('backend', {
        from,
        reference: { owner: object, field, service: service ?? object, port: (servicePort ?? ports[0])?.port },
      }),
    ]
  })
  if (branches.length === 0)
    return {
      hops: [
        access ??
          unknown('route', {
            what: 'the location has no backend',
            object,
            fix: 'see the steps of this hop with -v',
            steps,
          }),
      ],
    }
  return {
    hops: [matched, ...(access ? [access] : []), split(branches, 'backends')],
    sends: () => sentByNginx(ingress, outcome, request),
    limits: limitsOf(model, trace),
  }
}

/** The Ingresses that compete with `ingress` for a path, where the input does not say which is older. */
function undatedRivals(
  rules: readonly Rule[],
  ingress: Ingress,
  path: string | undefined,
  host: string,
): readonly Ingress[] {
  const onPath = rules.filter((rule) => rule.path === path && hostRank(rule.host, host) !== undefined)
  const own = onPath.filter((rule) => rule.ingress === ingress)
  const competes = (rule: Rule): boolean =>
    own.some((one) => one.host === rule.host && (one.pathType === 'Exact') === (rule.pathType === 'Exact'))
  return onPath
    .filter(competes)
    .map((rule) => rule.ingress)
    .filter((other) => other !== ingress && other.metadata?.annotations?.[`${nginx}canary`] !== 'true')
    .filter((other) => creationTimeMs(other) === undefined || creationTimeMs(ingress) === undefined)
}

/** The rule whose Service gets the connections of a host with SSL passthrough. */
function passthroughRule({ servers }: Model, rules: readonly Rule[], host: string): Rule | undefined {
  const [server] = servers
    .filter((one) => one.passthrough !== undefined && hostRank(one.host, host) !== undefined)
    .sort((a, b) => (hostRank(a.host, host) ?? 0) - (hostRank(b.host, host) ?? 0))
  const root = server?.locations.find(({ route }) => route.rulePath === '/')?.route
  return rules.find((rule) => upstreamOf(rule) === root?.backend.replace(/~.*/, ''))
}

const withoutOwnership = oncePer(
  ({ snapshot, options }: Controller): Model => translateInput(snapshot, { ...options, hostOwnership: false }).value,
)

/** A hop if an Ingress would serve the request without `--host-ownership`. */
function displacedHop(controller: Controller, request: SimulatedRequest): Hop | undefined {
  const lost = controller.translation.problems.filter(({ code }) => code === 'NGX_HOST_OWNED')
  if (!controller.options.hostOwnership || lost.length === 0) return undefined
  const { variables } = simulateIngress(withoutOwnership(controller), request)
  const problem = lost.find(
    ({ object }) => object.name === variables['ingress_name'] && object.namespace === variables['namespace'],
  )
  return (
    problem &&
    fails('route', {
      what: `${printRef(problem.object)} has the path, but the host belongs to another namespace`,
      object: problem.object,
      field: problem.path,
      message: problem.message,
      fix: 'ask the owner to share the host, or use another',
    })
  )
}

/** The name that nginx has for the backend of a rule. */
export function upstreamOf({ ingress, backend }: Rule): string {
  const { name, port } = backend?.service ?? {}
  return `${ingress.metadata?.namespace}-${name}-${port?.name || port?.number}`
}
