// Compares external HTTP access on the two sides of a diff (the old and the new manifests): which clients an Ingress or
// route admits, with which credentials, and to which backend. `compareRequests` simulates sample requests on both
// sides. `requestAccessEntries` and `groupRequestChanges` turn the differences into entries of the report.
//
// - An "answer" is the result of one request on one side. Its `rule` is the Ingress path or route rule that matched.
// - A rule's `ruleId` names it, such as `HTTPRoute shop/web spec.rules[0]`. `isEvaluatedFromSpec` means that its
//   controller is not simulated, so that only the API specification was applied.
// - A "finding" is one difference between two answers. Its `section` is the part of the report that lists it.
// - A "protection" restricts access, as authentication or a source range does.
// - An entry is headed by its `subject` (the host) and `question` (the path or request).

import { groupBy, type ObjectRef, refOf } from '@kubewire/kube-model'
import { coveringHostnames } from '@kubewire/kube-model/gateway'
import type { Server } from '@kubewire/nginx-gen'
import { printClient, printCredentials } from '../../engine/client.ts'
import { listIngressPathRules } from '../../engine/ingress-rules.ts'
import { checkVendorRoutes, possibleExactHostHop } from '../../engine/web-hops.ts'
import { memoizeByIdentity } from '../../input/completeness.ts'
import { controllerConfigMaps } from '../../input/find-controller.ts'
import { servedRules } from '../../input/gateway-input.ts'
import type { Input } from '../../input/input.ts'
import { classifyHost, type RequestFinding } from '../classify/compare-host.ts'
import { addressToExplain, buildWitness, printRequest } from '../classify/witness.ts'
import type { AccessAnswer } from '../evaluate/answer.ts'
import { portsOfWorkloads, printBackend } from '../evaluate/backends.ts'
import {
  createRequestEvaluator,
  type EvaluationScope,
  type RequestEvaluator,
  specGatewaysByHostname,
  unservedObjects,
  unsimulatedIngresses,
} from '../evaluate/entry-points.ts'
import { type DiffSide, isGatewayApiMigration } from '../evaluate/sides.ts'
import type { EffectChange, Witness } from '../report/effect.ts'
import { type ControllerModels, changedHostnames, mayMatchAnyHost } from '../samples/changed-hosts.ts'
import { uniqueByJsonKey } from '../samples/clients.ts'
import { sampleTrustedProxies, withOffloadedRequests } from '../samples/offloaded-requests.ts'
import {
  buildHostRequests,
  httpsSocket,
  type RuleSample,
  routeSamples,
  sampleHostnameOf,
  samplesFromSpec,
  serverSamples,
} from '../samples/sample-requests.ts'
import { differingObjects, unrenderedOnlyIn, workloadIndexOf } from '../samples/workloads.ts'
import type { AccessEntry } from './entry.ts'
import {
  describeLossByRequest,
  describeLossesByRule,
  matchedRuleIds,
  matchesSimulatedRoute,
  rulePathOf,
} from './lost-protections.ts'

type Sides = readonly [before: DiffSide, after: DiffSide]

/** The result of sending the sample requests to both sides. */
export interface RequestComparison {
  /** The differences. Of several that report the same thing about a rule, only the first is kept. */
  readonly findings: readonly RequestFinding[]
  /** The `ruleId` of every rule that matched a request on either side. */
  readonly matchedRuleIds: ReadonlySet<string>
}

/**
 * Sends sample requests to both sides (the old and the new input) for every host that may have changed, and classifies
 * the differences. If `hasAllControllers` is false, only the main ingress controller is evaluated.
 */
export function compareRequests(
  sides: Sides,
  { includesAllControllers }: Pick<EvaluationScope, 'includesAllControllers'>,
): RequestComparison {
  const [before, after] = sides
  const samplesOfRoutes = sides.flatMap((side) => samplesForRoutes(side, includesAllControllers))
  const changedHosts = new Set([
    ...changedHostnames(modelsOf(before), modelsOf(after)),
    ...samplesOfRoutes.map(({ hostname }) => hostname),
  ])
  const { isHostAffected, includesServer } = hostFilters(changedHosts)
  const reachedRules = new Set<string>()
  if (changedHosts.size === 0) return { findings: [], matchedRuleIds: reachedRules }

  const samples = [
    ...sides.flatMap((side) => modelsOf(side).models.flatMap((model) => serverSamples(model, includesServer))),
    ...samplesOfRoutes,
    ...(includesAllControllers ? sides.flatMap(samplesForUnservedIngresses) : []),
  ]
  const scope = { includesServer, includesAllControllers }
  const evaluators = [
    recordingMatchedRules(createRequestEvaluator(before, after, scope), reachedRules),
    recordingMatchedRules(createRequestEvaluator(after, before, scope), reachedRules),
  ] as const
  const proxies = sampleTrustedProxies([before.model, after.model])
  const routeHostnames = new Set(samplesOfRoutes.map(({ hostname }) => hostname))
  const findings = buildHostRequests(samples, isHostAffected).flatMap((directRequests) => {
    // Requests from a TLS-terminating proxy are added only for hosts with routes, because all Ingresses handle the
    // forwarded scheme in the same way.
    const hasRoute = coveringHostnames(directRequests.hostname).some((name) => routeHostnames.has(name))
    const hostRequests = hasRoute ? withOffloadedRequests(directRequests, proxies) : directRequests
    const context = {
      oldWorkloadPorts: () => portsOfWorkloads(before.input),
      mayBeServedElsewhere: createServedElsewhereCheck(sides, hostRequests.requests[0]?.host ?? ''),
    }
    return uniqueByJsonKey(classifyHost(hostRequests, evaluators, context), dedupKeyOf)
  })
  return { findings, matchedRuleIds: reachedRules }
}

/** Returns the tests for which hosts get sample requests (`isHostAffected`), and which nginx servers are simulated. */
function hostFilters(changedHosts: ReadonlySet<string>): {
  readonly isHostAffected: (hostname: string) => boolean
  readonly includesServer: (server: Server) => boolean
} {
  // A host is affected if it changed, or if a wildcard that covers it changed.
  const isHostAffected = (hostname: string): boolean =>
    coveringHostnames(hostname).some((name) => changedHosts.has(name))
  // The simulation also needs the servers of the wildcards that cover a changed host, because a request may fall back
  // to them.
  const coveringNames = new Set([...changedHosts].flatMap(coveringHostnames))
  const isNeeded = (name: string): boolean =>
    coveringNames.has(sampleHostnameOf(name)) || isHostAffected(sampleHostnameOf(name))
  // A server whose name is a pattern might match any host, so it is always kept.
  const includesServer = (server: Server): boolean =>
    mayMatchAnyHost(server) || [server.host, ...server.aliases].some(isNeeded)
  return { isHostAffected, includesServer }
}

/** Wraps an evaluator, so that it adds the `ruleId` of every matched rule to `reachedRules`. */
function recordingMatchedRules(evaluate: RequestEvaluator, reachedRules: Set<string>): RequestEvaluator {
  return (request) => {
    const entryPoints = evaluate(request)
    for (const paths of entryPoints.values())
      for (const { answer } of paths) reachedRules.add(answer.rule?.ruleId ?? '')
    return entryPoints
  }
}

/**
 * Returns a cached test for whether the new side may serve `host` without a matching rule: through a chart that
 * could not be rendered, or through another product's routing object that names the host. The report then says that a
 * client may lose access, instead of that it does.
 */
function createServedElsewhereCheck([before, after]: Sides, host: string): () => boolean {
  let isServedElsewhere: boolean | undefined
  return () => {
    const { context } = workloadIndexOf(after.input)
    isServedElsewhere ??=
      unrenderedOnlyIn(after.input, before.input).length > 0 ||
      (checkVendorRoutes(context, host) ?? possibleExactHostHop(context, host)) !== undefined
    return isServedElsewhere
  }
}

/**
 * Returns a key for removing duplicates: findings with equal keys differ only in the request that demonstrates them.
 */
function dedupKeyOf(requestFinding: RequestFinding): unknown {
  const { section, protection, dedupKey } = requestFinding.finding
  // A finding with `dedupKey` concerns one protection or setting of a rule, so the rule identifies it. Other findings
  // are told apart by the responses.
  const answerKeyOf = ({ rule, deniedBy, status, redirect, backends }: AccessAnswer): unknown =>
    dedupKey ? rule?.ruleId : [rule?.ruleId, deniedBy, status, redirect, backends?.map(printBackend)]
  const answers = [requestFinding.oldAnswer, requestFinding.newAnswer].map(answerKeyOf)
  return [section, protection, dedupKey, answers, isPreflight(requestFinding)]
}

function modelsOf({ input, model, otherControllers }: DiffSide): ControllerModels {
  return { input, models: [model, ...otherControllers.map(({ translation }) => translation.value)] }
}

/**
 * Returns samples for the routes of the simulated Gateways. With `hasAllControllers`, it adds those of all other
 * Gateways, which are evaluated by the Gateway API specification alone. A Gateway that is not in the input
 * (`isAssumed`) is sampled only over HTTPS.
 */
function samplesForRoutes(side: DiffSide, hasAllControllers: boolean): readonly RuleSample[] {
  const gateways = hasAllControllers ? new Set([...specGatewaysByHostname(side).values()].flat()) : []
  const specOnlySamples = [...gateways].flatMap(({ listeners, isAssumed }) => {
    // `servedRules` takes a controller's model, of which it reads only the listeners.
    const samples = routeSamples(servedRules({ gateway: { ports: [{ listeners }] } }))
    return isAssumed ? samples.map((sample) => ({ ...sample, sockets: [httpsSocket] })) : samples
  })
  return [...routeSamples(servedRules(side.model)), ...specOnlySamples]
}

/**
 * Returns samples for the Ingresses that no simulated controller serves, because they are of another class or are
 * rejected.
 */
function samplesForUnservedIngresses(side: DiffSide): readonly RuleSample[] {
  const unserved = [...side.snapshot.ingresses].filter(({ metadata }) =>
    unservedObjects(side).has(`Ingress ${metadata?.namespace}/${metadata?.name}`),
  )
  return [...unsimulatedIngresses(side), ...unserved].flatMap(samplesFromSpec)
}

/**
 * Reports whether the request is a CORS preflight. Preflights get no access entries, because the requests that follow
 * them determine access.
 */
function isPreflight({ request }: RequestFinding): boolean {
  return request.headers?.['access-control-request-method'] !== undefined
}

/**
 * Returns the entries for `diff`: one for each rule that is newly exposed or is cut (no longer reachable), and one for
 * each protection that a rule loses.
 */
export function requestAccessEntries(
  inputs: readonly [Input, Input],
  allFindings: readonly RequestFinding[],
): readonly AccessEntry[] {
  const isMigration = isGatewayApiMigration(inputs)
  const entries = allFindings.flatMap((requestFinding): readonly AccessEntry[] => {
    const { section } = requestFinding.finding
    if (section === 'changes' || isPreflight(requestFinding)) return []
    if (section !== 'lostProtections') return [{ section, change: reachabilityChange(inputs, requestFinding) }]
    return lostProtectionChanges(inputs, requestFinding, isMigration).map((change) => ({ section, change }))
  })
  return uniqueByJsonKey(entries, ({ section, change }) => [section, change.subject, change.question, change.because])
}

/** Describes a rule that is newly exposed, is cut or may be cut. */
function reachabilityChange(inputs: readonly [Input, Input], requestFinding: RequestFinding): EffectChange {
  const { hostname, request, oldAnswer, newAnswer, finding } = requestFinding
  const { section, protection } = finding
  const path = rulePathOf(section === 'exposed' ? newAnswer.rule : oldAnswer.rule)
  // If another Ingress or route now serves the request, show that instead of the responses.
  const hasServedByChanged = protection === undefined && oldAnswer.rule?.servedBy !== newAnswer.rule?.servedBy
  const before = hasServedByChanged ? oldAnswer.rule?.servedBy : finding.before
  const after = hasServedByChanged ? newAnswer.rule?.servedBy : finding.after
  return {
    subject: `host ${hostname}`,
    question: protection === undefined ? path : `${path}: ${protection}`,
    ...(before !== undefined && { before }),
    ...(after !== undefined && { after }),
    url: printRequest(request).url,
    witness: buildRequestWitness(inputs, requestFinding),
  }
}

/**
 * Describes a lost protection. `describeLossesByRule` names the rule's path and the removed annotation or protection.
 * `describeLossByRequest` names the protection and one sample request, and is used only for simulated Gateway API routes.
 */
function lostProtectionChanges(
  inputs: readonly [Input, Input],
  requestFinding: RequestFinding,
  isMigration: boolean,
): readonly EffectChange[] {
  const witness = buildRequestWitness(inputs, requestFinding)
  if (!matchesSimulatedRoute(requestFinding)) return describeLossesByRule(inputs, requestFinding, witness)
  // A migration to Gateway API removes every annotation, so listing the removed ones would not show what is lost.
  return [
    describeLossByRequest(requestFinding, witness),
    ...(isMigration ? [] : describeLossesByRule(inputs, requestFinding, witness)),
  ]
}

/**
 * Returns the differences between simulated requests, for `ingress diff` and for the `changes` section of `diff`:
 *
 * - `lost`: lost protections on hosts with Gateway API routes;
 * - `ofRoutes`: the other changes on those hosts;
 * - `ofIngresses`: changes on hosts with only Ingresses.
 */
export function groupRequestChanges(
  inputs: readonly [Input, Input],
  allFindings: readonly RequestFinding[],
): { readonly [part in 'lost' | 'ofRoutes' | 'ofIngresses']: readonly EffectChange[] } {
  const simulated = allFindings.filter(
    ({ oldAnswer, newAnswer }) => !oldAnswer.rule?.isEvaluatedFromSpec && !newAnswer.rule?.isEvaluatedFromSpec,
  )
  const hostsWithRoutes = new Set(
    simulated
      .filter(({ oldAnswer, newAnswer }) => oldAnswer.rule?.isGatewayApiRoute || newAnswer.rule?.isGatewayApiRoute)
      .map(({ hostname }) => hostname),
  )
  const lostProtections: EffectChange[] = []
  const routeHostChanges: EffectChange[] = []
  const ingressHostChanges: EffectChange[] = []
  for (const requestFinding of simulated) {
    const { hostname, oldAnswer, newAnswer, finding } = requestFinding
    if (hostsWithRoutes.has(hostname)) {
      if (finding.section !== 'lostProtections') routeHostChanges.push(routeChange(requestFinding))
      else lostProtections.push(describeLossByRequest(requestFinding, buildRequestWitness(inputs, requestFinding)))
    } else if (oldAnswer.text !== newAnswer.text) {
      // Only a different response is reported here, because the settings of two Ingresses are compared field by field
      // elsewhere.
      const question = printRequest(requestFinding.request).request
      ingressHostChanges.push({ subject: `host ${hostname}`, question, before: oldAnswer.text, after: newAnswer.text })
    }
  }
  const withoutDuplicates = (changes: readonly EffectChange[]): readonly EffectChange[] =>
    uniqueByJsonKey(changes, ({ subject, question, before, after }) => [subject, question, before, after])
  return {
    lost: withoutDuplicates(lostProtections),
    ofRoutes: withoutDuplicates(routeHostChanges),
    ofIngresses: withoutDuplicates(ingressHostChanges),
  }
}

function routeChange(requestFinding: RequestFinding): EffectChange {
  const { hostname, request, oldAnswer, newAnswer, finding } = requestFinding
  const { request: question, curl } = printRequest(request)
  const isImplementationSpecific = oldAnswer.rule?.isImplementationSpecific || newAnswer.rule?.isImplementationSpecific
  return {
    subject: `host ${hostname}`,
    verdict: isImplementationSpecific ? 'implementation-specific' : 'different',
    question: isImplementationSpecific ? `${question} (depends on the implementation)` : question,
    before: finding.before,
    after: finding.after,
    curl,
    because: matchedRuleIds(requestFinding),
  }
}

const ingressesByHostname = memoizeByIdentity(({ snapshot }: Input) =>
  groupBy(listIngressPathRules([...snapshot.ingresses]), ({ host }) => sampleHostnameOf(host)),
)

/**
 * Builds the example request (`Witness`) of an entry. It includes a `kubewire explain` command only if that command
 * would give the same result.
 */
function buildRequestWitness(
  inputs: readonly [Input, Input],
  { hostname, request, client, oldAnswer, newAnswer, finding, paths, isAlsoServedElsewhere }: RequestFinding,
): Witness {
  const printed = printRequest(request)
  const fromAddress = addressToExplain(client, paths)
  // `explainArgs` treats a password as valid for every realm, so it cannot reproduce a rejected password.
  const hasWrongPassword = client.credentials.some(
    ({ kind }) => kind === 'basic authentication' && [oldAnswer.deniedBy, newAnswer.deniedBy].includes(kind),
  )
  const credentials = printCredentials(client.credentials).flatMap((value) => ['--credentials', value])
  const isDirect = fromAddress !== undefined && request.proxyAddress === undefined
  // `isAlsoServedElsewhere` means that another Ingress class or Gateway serves the same URL at a different address.
  const canExplain =
    isDirect && !isAlsoServedElsewhere && !hasWrongPassword && !reliesOnDiffAssumptions(inputs[1], newAnswer)
  const explainArgs = canExplain ? [...printed.explainArgs, '--from', fromAddress, ...credentials] : undefined
  const description = { client: printClient(client), request: printed.request, explainArgs }
  // The cause may be another Ingress for the same host, or a changed Secret or workload in the rule's namespace.
  const fallbackObjects = (): readonly ObjectRef[] => {
    const rules = inputs.flatMap((input) => ingressesByHostname(input).get(hostname) ?? [])
    const namespaces = new Set(
      [...(oldAnswer.objects ?? []), ...(newAnswer.objects ?? [])].map(({ namespace }) => namespace),
    )
    const changedInSameNamespaces = [...differingObjects(inputs).values()].filter(({ metadata }) =>
      namespaces.has(metadata?.namespace),
    )
    return [
      ...rules.map(({ ingress }) => refOf(ingress, 'Ingress')),
      ...changedInSameNamespaces.map((one) => refOf(one)),
    ]
  }
  const witness = buildWitness(inputs, description, oldAnswer, newAnswer, fallbackObjects)
  // For an exposure, the finding's texts may also name the Pods that the request reaches.
  return finding.section === 'exposed' ? { ...witness, before: finding.before, after: finding.after } : witness
}

/**
 * Reports whether the answer relies on an assumption that `diff` makes and `explainArgs` does not: a Service that is
 * missing from the files, or a controller that allows snippets.
 */
function reliesOnDiffAssumptions({ snapshot }: Input, { backends = [], objects = [] }: AccessAnswer): boolean {
  const lacksService = backends.some(({ service }) => {
    // `service` is `namespace/name`, followed by a space and the external name for an ExternalName Service.
    const [namespace, name = ''] = service.split(/[/ ]/)
    return snapshot.services.get(name, namespace) === undefined
  })
  const hasSnippet = objects.some(({ kind, name, namespace }) => {
    const ingress = kind === 'Ingress' ? snapshot.ingresses.get(name, namespace) : undefined
    return Object.keys(ingress?.metadata?.annotations ?? {}).some((key) => key.endsWith('-snippet'))
  })
  return lacksService || (hasSnippet && controllerConfigMaps(snapshot).length === 0)
}
