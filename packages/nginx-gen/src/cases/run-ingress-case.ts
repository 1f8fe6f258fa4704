// Runs the parts of an Ingress test scenario that need no nginx; `kubewire test` uses it. It checks the assertions
// about the rendered nginx.conf, admission decisions, and the requests whose result the simulator can determine. It
// also checks that the printed configuration parses back to the same tree (the "round trip").
//
// A scenario (also called a case) is a file with cluster objects, requests and their expected results. Its `steps`
// change the objects and send further requests. Each check is a "probe", and its result has a name such as
// `requests[0] GET http://shop.test/`.

import { deepEqual, type Ingress, type KubeObject, keyOf, snapshotOf } from '@kubewire/kube-model'
import type { CaseFile, ProbeResult } from '@kubewire/kube-model/cases'
import { admitIngress } from '../control/admission/admit-ingress.ts'
import { renderConfig } from '../generate/nginx-conf/render.ts'
import { translateCluster } from '../generate/translate-cluster.ts'
import type { ConfigTree } from '../language/syntax/node.ts'
import { parseConfig } from '../language/syntax/parse.ts'
import { plainTree } from '../language/syntax/plain.ts'
import { printConfig } from '../language/syntax/print.ts'
import { imageModules } from '../read/flags/image-modules.ts'
import type { Model } from '../read/model/model.ts'
import { traceIngressRequest } from '../simulate/ingress.ts'
import { modelLua } from '../simulate/model-lua.ts'
import type { SimulatedRequest } from '../simulate/request.ts'
import { simulateSource } from '../simulate/run.ts'
import { sourceTree } from '../simulate/source-tree.ts'
import type { Trace } from '../simulate/trace.ts'
import { checkConfigFacts } from './config-facts.ts'
import { fillPlaceholders } from './fill-placeholders.ts'
import { holds as containsOrMatches } from './fits.ts'
import type { AdmissionSpec, IngressCase, KeyPair, RequestSpec } from './ingress-case.ts'
import { applyStep, completeObjects, controllerOptionsOf } from './scenario-objects.ts'
import { checkRequest } from './simulate-probe.ts'
import { createStepTranslator } from './step-models.ts'

/**
 * Runs a scenario in this process and returns one result for each check. Checks that need a running nginx or controller
 * are reported as skipped, with the reason.
 *
 * @param certificates - key pairs by name. Without them, Secrets keep their placeholders and hosts get the default
 * certificate.
 * @param routes - `static` simulates requests against one server block per host, and `data` against dynamic routing
 * (the Lua routing table). Assertions about nginx.conf always use the static form.
 */
export function runIngressCase(
  file: Pick<CaseFile, 'data' | 'suite'>,
  certificates: ReadonlyMap<string, KeyPair> = new Map(),
  routes: 'static' | 'data' = 'static',
): readonly ProbeResult[] {
  const scenario = fillPlaceholders(file.data as unknown as IngressCase, { certificates })
  // `flagErrors` lists flags with which the controller must fail to start.
  if (scenario.flagErrors !== undefined) return [skip('flagErrors', 'needs the running controller')]
  const objects = completeObjects(scenario)
  const rendered = renderObjects(objects, scenario)
  const results: ProbeResult[] = [checkRoundTrip('round trip', rendered)]
  // `safety` marks a security scenario, whose Ingresses contain malicious values.
  if (scenario.safety !== undefined) results.push(...roundTripEachIngress(objects, scenario))
  if (scenario.config !== undefined) results.push(...checkConfigAssertions(rendered.text, scenario.config, file.suite))
  const checkRequests: RequestChecker = (requests, current, prefix) => {
    const trace = createTracer(current, routes)
    const environment = { model: current.model, backends: scenario.backends ?? [] }
    return requests.map((spec, index) =>
      checkRequest(
        requestName(spec, `${prefix}requests[${index}]`),
        // The placeholder `{{n}}` numbers the repetitions of a request. Here it is always 0.
        fillPlaceholders(spec, { certificates, n: 0 }),
        environment,
        trace,
      ),
    )
  }
  results.push(...checkRequests(scenario.requests ?? [], rendered, ''))
  // `admission` may also be a single entry that names an object of the cluster. That form is not run here.
  const admissions = Array.isArray(scenario.admission) ? (scenario.admission as readonly AdmissionSpec[]) : []
  results.push(...admissions.map((spec, index) => runAdmission(`admission[${index}]`, spec, objects, scenario)))
  if (scenario.steps !== undefined) results.push(...runSteps(scenario, objects, checkRequests))
  const hasRuntimeChecks = [scenario.metrics, scenario.status].some((part) => part !== undefined)
  if (hasRuntimeChecks) results.push(skip('metrics and status', 'need the running controller'))
  return results
}

/** Simulates requests against a configuration. `prefix` starts the name of each result. */
type RequestChecker = (requests: readonly RequestSpec[], current: RenderedScenario, prefix: string) => ProbeResult[]

/** Applies each step to the objects in turn, and checks its requests. */
function runSteps(
  scenario: IngressCase,
  initialObjects: readonly KubeObject[],
  checkRequests: RequestChecker,
): ProbeResult[] {
  const translateStep = createStepTranslator()
  const translate = (objects: readonly KubeObject[]): Model =>
    translateStep(objects, { modules: imageModules(snapshotOf(objects)), ...controllerOptionsOf(scenario) })
  // `translateStep` remembers earlier calls, like the running controller. Give it the initial objects first, so that it
  // has a last good version to serve if a step makes an Ingress invalid.
  translate(initialObjects)
  const results: ProbeResult[] = []
  let objects = initialObjects
  for (const [index, step] of (scenario.steps ?? []).entries()) {
    objects = applyStep(scenario, objects, step)
    results.push(...checkRequests(step.requests ?? [], renderModel(translate(objects)), `steps[${index}].`))
    if (step.reload !== undefined) results.push(skip(`steps[${index}] reload`, 'needs the running controller'))
  }
  return results
}

/** Returns a function that simulates a request against the routing table (`data`) or the server blocks (`static`). */
function createTracer(
  { tree, model }: RenderedScenario,
  routes: 'static' | 'data',
): (request: SimulatedRequest) => Trace {
  if (routes === 'data') return (request) => traceIngressRequest(model, request)
  const nodes = sourceTree(tree)
  return (request) => simulateSource(nodes, request, { lua: modelLua(model) })
}

function skip(probe: string, detail: string): ProbeResult {
  return { probe, outcome: 'skipped', detail }
}

function requestName({ method = 'GET', scheme = 'http', host = '', path = '/' }: RequestSpec, prefix: string): string {
  return `${prefix} ${method} ${scheme}://${host}${path.slice(0, 80)}`
}

/**
 * Repeats the round trip with each Ingress as the only one, so that another Ingress cannot hide its malicious values.
 */
function roundTripEachIngress(objects: readonly KubeObject[], scenario: IngressCase): ProbeResult[] {
  return objects
    .filter((candidate) => candidate.kind === 'Ingress')
    .map((ingress) => {
      const alone = objects.filter((candidate) => candidate.kind !== 'Ingress' || candidate === ingress)
      const name = `round trip with Ingress ${ingress.metadata?.namespace}/${ingress.metadata?.name} alone`
      return checkRoundTrip(name, renderObjects(alone, scenario))
    })
}

function checkConfigAssertions(text: string, config: NonNullable<IngressCase['config']>, suite: string): ProbeResult[] {
  // The `field` suites (test/conformance/cases/field) cover problems that operators often report. In them, `contains`
  // and `absent` also match parts of lines.
  const matchesSubstrings = suite.startsWith('field')
  const probes = checkConfigFacts(text, config, matchesSubstrings).map(
    ({ fact, complaint }): ProbeResult =>
      complaint === undefined
        ? { probe: `config ${fact}`, outcome: 'passed' }
        : { probe: `config ${fact}`, outcome: 'failed', detail: complaint },
  )
  return config.valid === undefined ? probes : [...probes, skip('config valid', 'needs nginx')]
}

// Checks one admission decision with `admitIngress`. A request given as a raw body needs the webhook server and is
// skipped.
function runAdmission(
  probe: string,
  spec: AdmissionSpec,
  objects: readonly KubeObject[],
  scenario: IngressCase,
): ProbeResult {
  const { object, reject } = spec
  if (object === undefined) return skip(probe, 'needs the webhook server')
  // An object in an admission request always has a uid. The default is arbitrary.
  const uid = object.metadata?.uid ?? '6f2a5a8e-0000-4000-8000-000000000001'
  // The manifests under test may contain the Ingress itself, which is no earlier version of it.
  const isSameIngress = (other: Ingress): boolean =>
    other.kind === 'Ingress' &&
    keyOf(other) === keyOf(object) &&
    deepEqual([other.spec, other.metadata?.annotations], [(object as Ingress).spec, object.metadata?.annotations])
  const { isAllowed, message } = admitIngress(
    snapshotOf(objects.filter((other) => !isSameIngress(other))),
    { ...object, metadata: { ...object.metadata, uid } },
    controllerOptionsOf(scenario),
  )
  // `either` means that the scenario accepts both decisions.
  if (reject === 'either') return { probe, outcome: 'passed' }
  const hasExpectedReason = (): boolean => spec.reason === undefined || containsOrMatches(spec.reason, message)
  const isAsExpected = reject ? !isAllowed && hasExpectedReason() : isAllowed
  return isAsExpected
    ? { probe, outcome: 'passed' }
    : { probe, outcome: 'failed', detail: `allowed: ${isAllowed}; ${message}` }
}

/** A translated cluster (`model`) and its nginx.conf, as a tree and as text. */
interface RenderedScenario {
  readonly text: string
  /** The rendered tree as JSON. Parsing `text` must give the same tree. */
  readonly treeJson: string
  readonly tree: ConfigTree
  readonly model: Model
}

function renderObjects(objects: readonly KubeObject[], scenario: IngressCase): RenderedScenario {
  const snapshot = snapshotOf(objects)
  // `imageModules` selects the optional nginx modules that the objects enable.
  const { value } = translateCluster(snapshot, { modules: imageModules(snapshot), ...controllerOptionsOf(scenario) })
  return renderModel(value)
}

function renderModel(model: Model): RenderedScenario {
  const tree = renderConfig(model)
  return { text: printConfig(tree), treeJson: JSON.stringify(plainTree(tree)), tree, model }
}

/** Returns the nginx.conf for `objects` under the flags of a scenario, with one server block per host. */
export function ingressCaseText(objects: readonly KubeObject[], data: IngressCase): string {
  return renderObjects(objects, data).text
}

/**
 * Checks that the printed nginx.conf parses back to the same tree. A difference means that a value was not quoted
 * safely.
 */
function checkRoundTrip(probe: string, { text, treeJson }: RenderedScenario): ProbeResult {
  const { value, problems } = parseConfig(text)
  const found = JSON.stringify(plainTree(value))
  if (problems.length === 0 && found === treeJson) return { probe, outcome: 'passed' }
  return { probe, outcome: 'failed', detail: problems[0]?.message ?? 'the parsed tree differs from the printed one' }
}
