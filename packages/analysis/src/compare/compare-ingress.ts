// Implements `kubewire ingress compare`. It simulates sample requests against the nginx.conf of a running ingress-nginx
// and the one that Kubewire generates from the same objects. It reuses the code of `kubewire diff` to choose the
// requests and classify the differences, with ingress-nginx as the "before" side.

import { keyOf } from '@kubewire/kube-model'
import { withoutUndefined } from '@kubewire/kube-model/internal'
import {
  type LuaPort,
  type Model,
  modelLua,
  renderConfig,
  type SimulatedRequest,
  type SourceNode,
} from '@kubewire/nginx-gen'
import { configMapNamed, controllerConfigMaps, effectiveDirectives, sourceTree } from '@kubewire/nginx-gen/internal'
import { findIngressVersionChanges } from '../audit/ingress-changes.ts'
import type { InferredController } from '../cluster/controllers.ts'
import { resolveCluster } from '../cluster/resolve-cluster.ts'
import { classifyHost, type RequestFinding } from '../diff/classify/compare-host.ts'
import { printRequest } from '../diff/classify/witness.ts'
import type { RequestEvaluator } from '../diff/evaluate/entry-points.ts'
import { serverSamples } from '../diff/samples/ingress-samples.ts'
import { buildHostRequests, type HostRequests } from '../diff/samples/sample-requests.ts'
import { sampleInternetAddress } from '../engine/clients/client.ts'
import { InputError } from '../errors.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import {
  detectRunningVersions,
  isVersionInRange,
  printVersion,
  type RunningVersion,
} from '../versions/running-version.ts'
import { canaryDifferences } from './canary-differences.ts'
import {
  buildComparison,
  type ComparedSample,
  type Comparison,
  type DumpFile,
  type SampleResult,
  sameResult,
} from './comparison.ts'
import { type ConfigSimulationResult, createConfigSimulator, defaultServerPort } from './config-simulator.ts'
import { simulateIngressNginxLua } from './controller-lua.ts'
import { correction, findCorrectedRouting, isCorrectedDirective, type ResultPair } from './corrections.ts'
import { explainDirectiveDifference } from './directive-causes.ts'
import { type DirectiveDifference, differingDirectives, notSet } from './directive-differences.ts'
import { luaSettingDifferences, mapDifferences, streamDifferences } from './global-settings.ts'
import { explainRequestDifference } from './ingress-causes.ts'
import type { IngressCompareContext } from './ingress-compare-context.ts'
import { samplesFromNginxConf } from './nginx-conf-samples.ts'
import { httpServersOf, inferVersionRange, readNginxConf } from './read-nginx-conf.ts'

/** The running controller's nginx.conf, flags and version. */
export interface IngressCompareOptions {
  readonly nginxConf: DumpFile
  readonly flags?: IngressOptions
  readonly runningVersion?: string
  /** True if the input has only some of the Ingresses. Hosts that appear only in nginx.conf are then not compared. */
  readonly hasPartialInput?: boolean
  readonly progress?: (text: string) => void
}

/** What the comparison cannot detect. Every report lists these limitations. */
const limitations = [
  'endpoints, load balancing, canaries, session affinity, certificates and SSL passthrough, which ingress-nginx keeps outside nginx.conf',
  'which passwords and certificate authorities are accepted',
  'since 1.12 also HSTS, request metrics, the status of HTTPS redirects, and whether forwarded schemes and hosts are trusted',
  "with --enable-ssl-passthrough, where the client's address is taken from",
  'logs, OpenTelemetry, GeoIP, OCSP, FastCGI parameters, included files, and the variables that snippets set',
  'worker processes, resolvers, hash sizes, socket options, and keepalive connections to backends',
]

type Simulator = (request: SimulatedRequest) => ConfigSimulationResult
type Simulators = { readonly running: Simulator; readonly kubewire: Simulator }

/**
 * Compares the running nginx.conf with Kubewire's, request by request and then in its global settings.
 *
 * @throws InputError if nginx.conf cannot be used, or `--configmap` names a ConfigMap that its namespace lacks
 */
export function compareIngress(
  input: Input,
  { nginxConf, flags = {}, runningVersion, hasPartialInput, progress }: IngressCompareOptions,
): Comparison {
  const runningConfig = readNginxConf(nginxConf)
  const { controller, configMapNote } = inferController(input, flags, runningConfig)
  const { version, versionNote } = inferVersion(input, runningConfig, nginxConf.fileName, runningVersion)
  // `versionChanges` lists how ingress-nginx has changed since that version, which may explain a difference.
  const context = { ...controller, input, versionChanges: findIngressVersionChanges(input, controller, version) }
  // The model describes the nginx configuration that Kubewire derives from the objects.
  const model = controller.translation.value
  const kubewireConfig = sourceTree(renderConfig(model))
  const simulators = createSimulators(runningConfig, kubewireConfig, model)
  const requestsPerHost = buildHostRequests([
    ...serverSamples(model),
    ...(hasPartialInput ? [] : samplesFromNginxConf(runningConfig)),
  ])
  const globalDifferences = [
    ...luaSettingDifferences(runningConfig, controller),
    ...mapDifferences(runningConfig, kubewireConfig),
    ...(hasPartialInput ? [] : streamDifferences(runningConfig, kubewireConfig, model)),
  ]
  const results = [
    ...requestsPerHost.flatMap((samples, index) => {
      progress?.(`host ${index + 1} of ${requestsPerHost.length}`)
      return compareHost(samples, simulators, context)
    }),
    ...globalDifferences.map((one) => explainDirectiveDifference(one, { question: one.name }, context)),
    ...canaryDifferences(model),
  ]
  const inputNotes = [configMapNote, versionNote]
  if (hasPartialInput) inputNotes.push('with -n or -l, TCP and UDP services are not compared')
  return buildComparison('requests', results, {
    limits: limitations,
    read: inputNotes,
    changes: context.versionChanges,
  })
}

/** Returns the ingress-nginx version to compare with, and the report's note on it. */
function inferVersion(
  input: Input,
  runningConfig: readonly SourceNode[],
  fileName: string,
  specifiedVersion: string | undefined,
): { readonly version: RunningVersion; readonly versionNote: string } {
  const possibleVersions = inferVersionRange(runningConfig)
  // Trust the user's version. Trust an image tag only if that version could have generated this nginx.conf.
  const exactVersion = detectRunningVersions('ingress-nginx', input.objects, specifiedVersion).find(
    (candidate) => specifiedVersion || isVersionInRange(candidate, possibleVersions),
  )
  // Otherwise assume the oldest possible version, so that no change since then is missed.
  const version = exactVersion ?? { number: possibleVersions.since, source: { kind: 'File', name: fileName } }
  const versionNote = printVersion('ingress-nginx', exactVersion ?? { ...version, number: possibleVersions.name })
  return { version, versionNote }
}

/** The simulator cannot run Lua, so each side gets a function that imitates its controller's Lua blocks. */
function createSimulators(
  runningConfig: readonly SourceNode[],
  kubewireConfig: readonly SourceNode[],
  model: Model,
): Simulators {
  const runningLua = simulateIngressNginxLua(model, defaultServerPort(runningConfig, 'https'))
  return {
    running: createConfigSimulator(runningConfig, runningLua),
    kubewire: createConfigSimulator(kubewireConfig, luaAssumingEndpoints(model)),
  }
}

/**
 * Translates the Ingresses with the controller's flags as detected in the input, the IPv6 setting of the running
 * nginx.conf, and the user's `flags`, which take precedence.
 */
function inferController(
  input: Input,
  flags: IngressOptions,
  runningConfig: readonly SourceNode[],
): { readonly controller: InferredController; readonly configMapNote: string } {
  const ipv6 = listensOnIpv6(runningConfig)
  const detected = resolveCluster(input, { ingress: flags }).replacement()
  const ingress = { ...detected.options, ...detected.optionsFromArgs, ipv6, ...withoutUndefined(flags) }
  const controller = resolveCluster(input, { ingress }).replacement()
  const configMapNote = describeConfigMap(input, controller, flags.configMap ?? detected.optionsFromArgs?.configMap)
  return { controller, configMapNote }
}

function listensOnIpv6(config: readonly SourceNode[]): boolean {
  return httpServersOf(config).some(({ children }) =>
    effectiveDirectives([children], 'listen').some(({ args }) => args[0]?.startsWith('[')),
  )
}

/** Returns the report's note on which ConfigMap the controller's settings were taken from. */
function describeConfigMap(
  { partial }: Input,
  { snapshot, options: { configMap } }: InferredController,
  configMapFlag: string | undefined,
): string {
  if (configMap === undefined) return 'no ConfigMap was found, so the default settings are assumed; pass --configmap'
  if (configMapNamed(snapshot, configMap) !== undefined)
    return `the settings are those of ConfigMap ${configMap}${configMapFlag ? '' : ', which is assumed; --configmap names another'}`
  const [namespace = ''] = configMap.split('/')
  // `partial` has an entry for a kind that could be listed only in some of a cluster's namespaces.
  const namespacesRead = partial?.['ConfigMap']
  if (namespacesRead !== undefined && !namespacesRead.includes(namespace))
    return `the namespace of ConfigMap ${configMap} was not read, so the default settings are assumed`
  const candidateNames = controllerConfigMaps(snapshot).map(keyOf).join(' or ')
  throw new InputError(
    `--configmap names ${configMap}, which is not in the input${candidateNames && `; did you mean ${candidateNames}?`}`,
  )
}

/**
 * Returns the simulation of Kubewire's Lua code, changed to assume that every backend has endpoints. The running
 * nginx.conf does not list endpoints, so both sides must make that assumption.
 */
function luaAssumingEndpoints(model: Model): LuaPort {
  return (code, state) => {
    const effect = modelLua(model)(code, state)
    return effect?.kind === 'answer' && effect.fact === 'no-endpoints' ? undefined : effect
  }
}

/**
 * Compares each sample request of one host, from each client address. If the outcomes agree, compares the directives
 * that apply to the request. In a result, `witness` is the request (`question`) with both outcomes.
 */
function compareHost(samples: HostRequests, simulators: Simulators, context: IngressCompareContext): SampleResult[] {
  // Caches the directive differences, which are the same for all requests that reach the same locations.
  const differencesByLocations = new Map<string, readonly DirectiveDifference[]>()
  return simulateHost(samples, simulators).flatMap((pair) => {
    const { requestText, runningResult, kubewireResult, finding } = pair
    const sample = {
      subject: samples.hostname,
      question: requestText,
      running: printResult(runningResult),
      kubewire: printResult(kubewireResult),
    }
    const uncertainty = runningResult.uncertainty ?? kubewireResult.uncertainty
    if (uncertainty !== undefined) return { verdict: 'not compared' as const, cause: uncertainty, witness: sample }
    const corrected = findCorrectedRouting(samples.hostname, pair, context)
    if (finding !== undefined)
      return corrected
        ? correction(corrected, sample)
        : explainRequestDifference(finding, runningResult, kubewireResult, context)
    const locationsKey = runningResult.directivesCacheKey + kubewireResult.directivesCacheKey
    const differences =
      differencesByLocations.get(locationsKey) ??
      differingDirectives(runningResult.collectDirectives(), kubewireResult.collectDirectives()).filter((one) =>
        isReportable(one, context),
      )
    differencesByLocations.set(locationsKey, differences)
    return corrected && differences.length > 0
      ? correction(corrected, sample)
      : explainDirectives(differences, pair, sample, context)
  })
}

/** Returns the results for a request whose outcomes agree. */
function explainDirectives(
  differences: readonly DirectiveDifference[],
  pair: ResultPair,
  sample: ComparedSample,
  context: IngressCompareContext,
): readonly SampleResult[] {
  const results = differences.map((one) =>
    isCorrectedDirective(one, pair, context)
      ? correction(one.name, { ...sample, running: one.running, kubewire: one.kubewire })
      : explainDirectiveDifference(one, sample, context, pair.runningResult),
  )
  if (!results.every((result) => 'isCorrection' in result)) return results
  // A correction must not hide a rule that cannot be compared.
  const ofSnippets = compareSnippetRules(pair.runningResult, pair.kubewireResult, sample)
  return results.length > 0 && ofSnippets.verdict === 'same' ? results : [ofSnippets]
}

/** One request from one client address, with the result of each nginx.conf. */
interface SimulatedPair extends ResultPair {
  readonly requestText: string
  /** The first difference between the two outcomes, if there is any. */
  readonly finding: RequestFinding | undefined
}

/**
 * Simulates the requests of one host on both sides. `classifyHost`, the comparison of `diff`, decides which requests to
 * send, but returns only the differences. So the simulators that it calls also record every result.
 */
function simulateHost(samples: HostRequests, simulators: Simulators): readonly SimulatedPair[] {
  // Each request has two results: first the running side's, then Kubewire's.
  const resultsByRequest = new Map<string, ConfigSimulationResult[]>()
  const recordingEvaluator =
    (simulate: Simulator): RequestEvaluator =>
    (request) => {
      const key = describeRequest(request)
      const result = simulate(request)
      resultsByRequest.set(key, [...(resultsByRequest.get(key) ?? []), result])
      // `diff` expects one result for each Ingress class or Gateway. Here there is only one, so its name is empty.
      return new Map([['', [result.accessPath]]])
    }
  const findings = Map.groupBy(
    classifyHost(samples, [recordingEvaluator(simulators.running), recordingEvaluator(simulators.kubewire)], {
      reportsChangedDenials: true,
    }),
    ({ request, client }) => describeRequest(request, client.address),
  )
  return [...resultsByRequest].map(([requestText, [runningResult, kubewireResult]]) => {
    if (runningResult === undefined || kubewireResult === undefined) throw new Error('both sides are asked')
    return { requestText, runningResult, kubewireResult, finding: findings.get(requestText)?.[0] }
  })
}

function describeRequest(request: SimulatedRequest, address = request.clientAddress): string {
  return `${printRequest(request).request}${address === sampleInternetAddress ? '' : ` from ${address}`}`
}

/**
 * Returns `not compared` if only the running nginx.conf has some `if` from a snippet. It may test something that no
 * sample request satisfies, such as a method or a user agent.
 */
function compareSnippetRules(
  runningResult: ConfigSimulationResult,
  kubewireResult: ConfigSimulationResult,
  sample: ComparedSample,
): SampleResult {
  const rule = runningResult.snippetRules.find(
    (one) => !kubewireResult.snippetRules.some(({ text }) => text === one.text),
  )
  if (rule === undefined) return sameResult
  return {
    verdict: 'not compared',
    cause: 'only nginx.conf has a rule for some of these requests',
    witness: { ...sample, running: `also has a condition on ${rule.variable}` },
  }
}

function printResult({ uncertainty, accessPath }: ConfigSimulationResult): string {
  return uncertainty ? 'not known' : accessPath.answer.text
}

/**
 * Reports whether a directive difference should be listed. Some are omitted, because the report covers them elsewhere:
 *
 * - the header X-Original-Forwarded-Host, if the running nginx.conf does not set it (listed as a change of 1.13);
 * - a FastCGI parameter that only the running nginx.conf has (listed as a limitation);
 * - `real_ip` directives with SSL passthrough (listed as a limitation).
 */
function isReportable({ name, running }: DirectiveDifference, { options }: InferredController): boolean {
  if (name.endsWith(' x-original-forwarded-host')) return running !== notSet
  if (name.startsWith('fastcgi_param ')) return running === notSet
  return !(options.sslPassthrough && name.includes('real_ip'))
}
