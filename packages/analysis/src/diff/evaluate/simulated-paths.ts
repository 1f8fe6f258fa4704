// Converts the simulator's result for a request through ingress-nginx or ingress-ts into network paths. The paths have
// the same form for an Ingress and a Gateway API route, so that `diff` can compare one with the other. A path's
// `guards` are the protections that still apply to an admitted client, and its `details` are headers and settings that
// do not affect access. A path's `answer` is its result, where `admitted` means that the request reaches a backend.
//
// The simulator returns one branch for each weighted backend of a route rule, and otherwise just one. A branch has a
// `trace` (the steps that nginx took), a `decision` (their result) and, for a route, a `target` (the backend with its
// filters). `features` are a location's settings from annotations, and `model.plain` has their defaults.

import { type ClusterSnapshot, type ObjectRef, refOf, type Service } from '@kubewire/kube-model'
import { type Backend, type Model, printOutcome, type Trace } from '@kubewire/nginx-gen'
import type { GatewayTrace } from '@kubewire/nginx-gen/gateway'
import type { ControllerSimulation, RequestBranch } from '@kubewire/nginx-gen/internal'
import { defaultBackendName } from '@kubewire/nginx-gen/internal'
import { extractAccessControls } from '../../engine/access/auth-requirements.ts'
import {
  servicesExposingNginx,
  servicesWithSnat,
  servicesWithSnatBehindHeader,
} from '../../engine/clients/client-address.ts'
import { hasInternalLoadBalancer } from '../../input/access.ts'
import type { AccessPath } from './access-path.ts'
import type { AccessAnswer, Guard } from './answer.ts'
import { answerWithoutBackend } from './answer-without-backend.ts'
import { unknownPortsLabel } from './assumed-services.ts'
import { printBackend, resolveReachedBackend } from './backends.ts'
import { corsDetails } from './cors.ts'
import { movedSettings } from './moved-settings.ts'
import { buildRequestGuards, certificateHeaderGuards, clientAddressGuards } from './protections.ts'
import { nonDefaultSettings, proxyDetails } from './request-details.ts'
import { ingressMatchOf, routeMatchOf, type SimulatedRuleMatch, type Simulation } from './rule-match.ts'

/** What all branches of a request have in common. */
interface MatchedRequest extends Simulation {
  readonly gateway: GatewayTrace | undefined
  readonly ruleMatch: SimulatedRuleMatch
  /** The LoadBalancer and NodePort Services through which clients reach nginx. */
  readonly frontingServices: readonly Service[]
}

/** A branch's source ranges, authentication and limits (`protections`), and how it verifies client certificates. */
type BranchAccess = Pick<ReturnType<typeof extractAccessControls>, 'protections' | 'certificateMode'>

/**
 * Returns one path for each backend that may receive the request, or one for the response that the controller sends
 * itself.
 */
export function buildSimulatedAccessPaths(
  simulation: Simulation,
  { gatewayTrace, branches }: ControllerSimulation,
): readonly AccessPath[] {
  const { input, model, isForeignGateway } = simulation
  const ruleMatch =
    gatewayTrace === undefined ? ingressMatchOf(simulation, branches[0]) : routeMatchOf(simulation, gatewayTrace)
  const frontingServices = isForeignGateway ? [] : servicesExposingNginx(input, model, gatewayTrace?.port.gateway)
  const matchedRequest = { ...simulation, gateway: gatewayTrace, ruleMatch, frontingServices }
  return branches.flatMap((branch) => buildBranchAccessPaths(matchedRequest, branch))
}

function buildBranchAccessPaths(matchedRequest: MatchedRequest, branch: RequestBranch): readonly AccessPath[] {
  const { model, request, gateway, ruleMatch, frontingServices } = matchedRequest
  const { probability, trace, decision, features = model.plain } = branch
  const { rule, addressFilters } = ruleMatch
  const { protections, certificateMode, ...authPolicy } = extractAccessControls(model, request, branch, gateway)
  const isInternal =
    ruleMatch.isInternal || (frontingServices.length > 0 && frontingServices.every(hasInternalLoadBalancer))
  // What a client must satisfy to use the path. `alreadyAppliedFilter` records the source ranges that the simulator has
  // already applied. With TLS passthrough, nginx does not apply them.
  const conditions = {
    ...authPolicy,
    ...(!isPassthrough(branch) && { alreadyAppliedFilter: protections }),
    isInternal,
    addressFilters,
  }
  const objects = involvedObjects(matchedRequest, branch)
  // `receivingBackends` has only the backends of a proxied HTTP request, so TLS passthrough uses `ruleBackends`.
  // Reaching the controller's default backend does not count as being served.
  const servingBackends = (isPassthrough(branch) ? decision.ruleBackends : decision.receivingBackends).filter(
    ({ backend }) => backend.service !== undefined && backend.name !== defaultBackendName,
  )
  const isErrorPage = trace.steps.some(({ phase }) => phase === 'error-page')
  if (servingBackends.length === 0 || isErrorPage) {
    const answer = answerWithoutBackend(request, trace, hasSourceRanges(protections))
    const details = answer.redirect === 'https' ? {} : corsDetails(request, trace)
    return [{ ...conditions, probability, answer: { ...answer, details, rule, objects } }]
  }

  const guards = branchGuards(matchedRequest, branch, { protections, certificateMode })
  const details = {
    ...nonDefaultSettings(model)(features),
    ...ruleMatch.details,
    ...proxyDetails(trace),
    ...corsDetails(request, trace),
  }
  return servingBackends.map(({ backend, probability: backendProbability }) => {
    const service = backend.service as ObjectRef
    return {
      ...conditions,
      probability: probability * backendProbability,
      answer: {
        ...backendAnswer(matchedRequest, trace, service, backend),
        guards,
        details: { ...details, ...movedSettings(matchedRequest, ruleMatch, branch, backend) },
        rule,
        objects: [...objects, service],
      },
    }
  })
}

function isPassthrough({ decision }: RequestBranch): boolean {
  return decision.kind === 'proxied' && Boolean(decision.isPassthrough)
}

function hasSourceRanges({ allowed, denied }: BranchAccess['protections']): boolean {
  return allowed.length + denied.length > 0
}

/** Returns the objects, other than the backend's Service, whose fields may have determined a branch's result. */
function involvedObjects(
  { model, gateway, ruleMatch, frontingServices }: MatchedRequest,
  { target }: RequestBranch,
): readonly ObjectRef[] {
  const namespace = gateway?.rules[0]?.route.namespace ?? ''
  const extensionRefs = target?.filters.extensions ?? []
  return [
    ...ruleMatch.objects,
    ...controllerConfigMapRefs(model),
    ...frontingServices.map((one) => refOf(one, 'Service')),
    ...extensionRefs.map(({ kind = 'ConfigMap', name }) => ({ kind, name, namespace })),
  ]
}

function branchGuards(
  { model, request, isForeignGateway, ruleMatch, frontingServices }: MatchedRequest,
  branch: RequestBranch,
  { protections, certificateMode }: BranchAccess,
): readonly Guard[] {
  const { trace } = branch
  const guards = [...ruleMatch.guards]
  const { hasDefaultBodyLimit = false } = ruleMatch
  if (!isPassthrough(branch))
    guards.push(...buildRequestGuards({ model, request, trace, protections, certificateMode, hasDefaultBodyLimit }))
  // Other implementations do not set the client certificate headers.
  if (!isForeignGateway) guards.push(...certificateHeaderGuards(trace, certificateMode))
  if (hasSourceRanges(protections) && frontingServices.length > 0)
    guards.push(
      ...clientAddressGuards(
        servicesWithSnat(frontingServices, model),
        servicesWithSnatBehindHeader(frontingServices, model),
      ),
    )
  return guards
}

/** Returns the answer for a request that reaches a backend, either proxied or by TLS passthrough. */
function backendAnswer(
  { input, snapshot }: Simulation,
  { outcome }: Trace,
  service: ObjectRef,
  backend: Backend,
): AccessAnswer {
  const path = outcome.kind === 'proxy' ? outcome.path : undefined
  const reached = {
    ...resolveReachedBackend(input, service, comparablePort(snapshot, service, backend), 'TCP', snapshot),
    path,
  }
  const upstream = printBackend(reached)
  const text = outcome.kind === 'proxy' ? printOutcome({ ...outcome, upstream }) : `passes TLS through to ${upstream}`
  return { outcome: 'admitted', text, backends: [reached] }
}

/**
 * Returns a backend's Service port, or undefined if the Service is not in the input and its port numbers are unknown.
 */
function comparablePort(snapshot: ClusterSnapshot, { name, namespace }: ObjectRef, backend: Backend) {
  const hasUnknownPorts = snapshot.services.get(name, namespace)?.metadata?.labels?.[unknownPortsLabel]
  return hasUnknownPorts ? undefined : (backend.servicePort?.port ?? backend.port)
}

/** Returns the controller's ConfigMap, if it has one. */
function controllerConfigMapRefs({ options }: Model): readonly ObjectRef[] {
  const [namespace = '', name] = (options.configMap ?? '').split('/')
  return name === undefined ? [] : [{ kind: 'ConfigMap', namespace, name }]
}
