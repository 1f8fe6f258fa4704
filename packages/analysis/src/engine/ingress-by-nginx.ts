// Follows a request through an Ingress for `kubewire explain`, by simulating the generated nginx configuration. It
// covers ingress-nginx and ingress-ts, Kubewire's reimplementation of it. For other controllers, see
// ingress-by-spec.ts.
//
// A *hop* is one reported step of the connection, built by `passingHop`, `failingHop` or `unknownHop`. A controller's `translation`
// is the result of converting its Ingresses: the `Model` of its nginx configuration (`value`), the `problems` found,
// and which Ingresses were `accepted` or `refused`.

import { type Ingress, type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import { type Backend, defaultBackendName, type Model, type SimulatedRequest } from '@kubewire/nginx-gen'
import { type Decision, simulateIngressesOnly } from '@kubewire/nginx-gen/internal'
import { memoizeByIdentity } from '../input/completeness.ts'
import type { InferredController } from '../input/find-controller.ts'
import { translateInput } from '../input/ingress-input.ts'
import { explainHttpOutcome } from '../layers/http-request.ts'
import type { FlowEnd } from '../policy/network-policy.ts'
import { prepareSimulation } from './client-hops.ts'
import type { ExplainContext } from './explain-context.ts'
import { checkTlsSecretExists } from './handshake.ts'
import { decidingHop, failingHop, type Hop, passingHop, unknownHop, verdictOf } from './hop.ts'
import {
  type IngressPathRule,
  listIngressPathRules,
  nginxAnnotationPrefix,
  noMatchingPathHop,
  planIngressBackend,
  rankHostMatch,
} from './ingress-rules.ts'
import { checkNginxAccess, configProblemHop } from './nginx-access.ts'
import type { RouteResult } from './plan.ts'
import { nextStep, type StepPlan, splitTraffic } from './plan.ts'
import { buildIngressBackendRequest, readResponseLimits } from './sent-request.ts'
import type { WebRequest } from './web-request.ts'

/**
 * Simulates the request. The result's `hops` starts with the hops at the controller. If nginx forwards the request,
 * it ends with a `splitTraffic`, which tells the caller to continue separately to each backend.
 *
 * @param ingresses - The Ingresses of this class that match the host.
 * @param closestIngress - The Ingress with the closest host match. It is reported if the selected nginx location
 * belongs to no Ingress.
 */
export function routeByNginx(
  context: ExplainContext,
  controller: InferredController,
  ingresses: readonly Ingress[],
  closestIngress: Ingress,
  from: FlowEnd,
  request: WebRequest,
): RouteResult {
  const { value: model, problems } = controller.translation
  // Drop the request's port, because the controller's Service maps it to nginx's own.
  const [simulatedModel, { port: _, ...simulatedRequest }] = prepareSimulation(model, request)
  const branch = simulateIngressesOnly(simulatedModel, simulatedRequest, problems)
  const { trace, decision } = branch
  // `targets` are the backends that the matched location leads to, each with its probability.
  const { ruleBackends, location } = decision
  // The nginx directives that the request passes, which `explain -v` prints under the hop.
  const steps = explainHttpOutcome(simulatedRequest, trace, model).steps ?? []
  const owner = location?.route.ingress
  const ingress = (owner && context.snapshot.ingresses.get(owner.name, owner.namespace)) ?? closestIngress
  const object = refOf(ingress)
  if (decision.kind === 'redirected')
    return {
      plan: [passingHop('route', `answers ${decision.status} to ${decision.url}`, [object], steps)],
      redirectUrl: decision.url,
    }
  const hasNoRule = matchesNoRule(decision)
  if (hasNoRule && decision.kind !== 'unknown') {
    // Report the first cause that applies: a rejected Ingress, a host of another namespace, or no matching path.
    const hop =
      rejectedIngressHop(context, controller, ingresses) ??
      hostOwnershipHop(controller, simulatedRequest) ??
      noServedPathHop(controller, ingresses, closestIngress, request)
    return { plan: [{ ...hop, steps }] }
  }
  // The controller's checks before it forwards the request, such as source ranges and authentication.
  const access = checkNginxAccess(context, model, ingress, branch, request)
  // The request goes no further. The simulation's steps are attached to the first hop.
  if (verdictOf(access) === 'fails' || hasNoRule || ruleBackends.length === 0) {
    const fix = 'see the steps of this hop with -v'
    const firstHop = access[0] ?? unknownHop('route', { what: 'the location has no backend', object, fix })
    return { plan: [{ ...firstHop, steps }, ...access.slice(1)] }
  }
  const isPassthrough = decision.kind === 'proxied' && decision.isPassthrough
  if (request.scheme === 'https' && !isPassthrough) noteMissingCertificate(context, ingress, request.host)
  const weightedTargets = ruleBackends.map((target) => ({
    ...target,
    rule: ruleForBackend(target.backend, ingresses, ingress, location?.route.rulePath, request.host),
  }))
  const { outcome } = trace
  const rewritten = outcome.kind === 'proxy' && outcome.path !== request.path ? `, as ${outcome.path}` : ''
  // The `pathType` `default` marks the Ingress's `defaultBackend`.
  const path = weightedTargets[0]?.rule?.pathType === 'default' ? '(default)' : location?.route.rulePath
  const action = isPassthrough ? 'passes TLS through' : `path ${path} leads`
  const what = `${printRef(object)} ${action} to ${printTargets(weightedTargets)}${rewritten}`
  return {
    plan: [
      passingHop('route', what, [object], steps),
      ...access,
      splitTraffic(
        weightedTargets.map(({ backend, rule }) => planTargetBackend(context, from, object, backend, rule)),
        'backends',
      ),
    ],
    // The request that the backend receives, and the limits on its response.
    backendRequestFor: () => buildIngressBackendRequest(ingress, outcome, request),
    responseLimits: isPassthrough ? undefined : readResponseLimits(model, trace),
  }
}

/** Reports whether the request matches no Ingress rule, so that it goes to the default backend or is denied. */
function matchesNoRule(decision: Decision): boolean {
  if (decision.ruleBackends.length > 0)
    return decision.ruleBackends.every(({ backend }) => backend.name === defaultBackendName)
  return decision.kind === 'denied' && decision.by === 'no-rule'
}

function noteMissingCertificate(context: ExplainContext, ingress: Ingress, host: string): void {
  const problem = checkTlsSecretExists(context, ingress, host)
  if (problem) context.notes.add(`clients get the default certificate and must skip verification: ${problem.what}`)
}

/** A backend that may get the request, with its share of the requests and the Ingress rule that refers to it. */
interface WeightedTarget {
  readonly backend: Backend
  readonly probability: number
  readonly rule: IngressPathRule | undefined
}

/** Lists the targets' Services, with their percentages if a canary takes a share of the requests. */
function printTargets(targets: readonly WeightedTarget[]): string {
  const names = targets.map(({ backend, probability, rule }) => {
    const share = targets.length > 1 ? ` (${Number((100 * probability).toPrecision(3))}%)` : ''
    return `Service ${backend.service?.name ?? rule?.backend?.service?.name}${share}`
  })
  return names.join(' and ')
}

/**
 * Finds the Ingress rule that refers to the backend which the simulation chose, so that the report can point at its
 * field.
 */
function ruleForBackend(
  { name }: Backend,
  ingresses: readonly Ingress[],
  owner: Ingress,
  path: string | undefined,
  host: string,
): IngressPathRule | undefined {
  // If two backends would have the same name, the model appends `~NAMESPACE~SERVICE`. Strip that suffix.
  const upstream = name.replace(/~.*/, '')
  const candidates = listIngressPathRules(ingresses).filter((rule) => upstreamNameOf(rule) === upstream)
  // Several rules may refer to the backend. Each gets a point for the same Ingress, the same path and a matching host.
  const similarity = (rule: IngressPathRule): number =>
    Number(rule.ingress === owner) + Number(rule.path === path) + Number(rankHostMatch(rule.host, host) !== undefined)
  return candidates.sort((a, b) => similarity(b) - similarity(a))[0]
}

/** Returns the step with which `explain` continues from the controller to one backend's Service. */
function planTargetBackend(
  context: ExplainContext,
  from: FlowEnd,
  owner: ObjectRef,
  { service, port }: Backend,
  rule: IngressPathRule | undefined,
): StepPlan {
  // ingress-nginx also accepts the Service's `targetPort` as the backend port.
  const ports = (service && context.snapshot.services.get(service.name, service.namespace)?.spec?.ports) ?? []
  const servicePort =
    ports.find((one) => String(one.port) === port || one.name === port) ??
    ports.find((one) => String(one.targetPort) === port)
  if (rule !== undefined) return planIngressBackend(from, rule, servicePort?.port)
  // A backend that no rule refers to can only come from the `default-backend` annotation.
  const field = `metadata.annotations["${nginxAnnotationPrefix}default-backend"]`
  context.notes.add(`the backend of ${printRef(owner)} has no endpoint, so its default-backend annotation applies`)
  return [
    nextStep('backend', {
      from,
      reference: { owner, field, service: service ?? owner, port: (servicePort ?? ports[0])?.port },
    }),
  ]
}

/**
 * If the controller rejects one of the host's Ingresses, returns a hop that says so. A hop with the verdict `unknownHop`
 * is preferred: the controller's real settings may accept that Ingress, which may then serve the path.
 */
function rejectedIngressHop(
  context: ExplainContext,
  { translation }: InferredController,
  ingresses: readonly Ingress[],
): Hop | undefined {
  const names = new Set(ingresses.map((one) => printRef(refOf(one))))
  const hops = translation.refused
    .map(printRef)
    .filter((name) => names.has(name))
    .flatMap((name) => {
      const rejections = translation.problems.filter(
        ({ object, effect }) => effect === 'rejects' && printRef(object) === name,
      )
      const what = `the controller rejects ${name}`
      return decidingHop(rejections.map((problem) => configProblemHop(context, translation.value, problem, what))) ?? []
    })
  return hops.find(({ verdict }) => verdict === 'unknown') ?? hops[0]
}

/** Returns the 404 hop, which lists the paths of the `server` that gets the request. */
function noServedPathHop(
  { translation }: InferredController,
  ingresses: readonly Ingress[],
  closestIngress: Ingress,
  request: WebRequest,
): Hop {
  const accepted = new Set(translation.accepted.map(printRef))
  const served = ingresses.filter((one) => accepted.has(printRef(refOf(one))))
  // nginx selects one `server` by host, and does not fall back to the paths of a less specific one.
  const rank = (rule: IngressPathRule): number => rankHostMatch(rule.host, request.host) ?? Number.POSITIVE_INFINITY
  const rules = listIngressPathRules(served).filter(({ pathType }) => pathType !== 'default')
  const best = rules.reduce((min, rule) => Math.min(min, rank(rule)), Number.POSITIVE_INFINITY)
  const serverRules = rules.filter((rule) => rank(rule) === best)
  return noMatchingPathHop(
    served.includes(closestIngress) ? closestIngress : (served[0] ?? closestIngress),
    serverRules,
    request,
  )
}

/** Returns the model as it would be without `--host-ownership`, the flag that reserves a host for one namespace. */
const modelWithoutHostOwnership = memoizeByIdentity(
  ({ snapshot, options }: InferredController): Model =>
    translateInput(snapshot, { ...options, hostOwnership: false }).value,
)

/**
 * Returns a failing hop if an Ingress would serve the request, but `--host-ownership` gives the host to another
 * namespace.
 */
function hostOwnershipHop(controller: InferredController, request: SimulatedRequest): Hop | undefined {
  const ownershipProblems = controller.translation.problems.filter(({ code }) => code === 'NGX_HOST_OWNED')
  if (!controller.options.hostOwnership || ownershipProblems.length === 0) return undefined
  // nginx's `$ingress_name` and `$namespace` identify the Ingress that would serve the request without the flag.
  const { variables } = simulateIngressesOnly(modelWithoutHostOwnership(controller), request).trace
  const problem = ownershipProblems.find(
    ({ object }) => object.name === variables['ingress_name'] && object.namespace === variables['namespace'],
  )
  return (
    problem &&
    failingHop('route', {
      what: `${printRef(problem.object)} has the path, but the host belongs to another namespace`,
      object: problem.object,
      field: problem.path,
      message: problem.message,
      fix: 'ask the owner to share the host, or use another',
    })
  )
}

/** Returns the nginx upstream name for the backend of a rule: `NAMESPACE-SERVICE-PORT`. */
export function upstreamNameOf({ ingress, backend }: IngressPathRule): string {
  const { name, port } = backend?.service ?? {}
  return `${ingress.metadata?.namespace}-${name}-${port?.name || port?.number}`
}
