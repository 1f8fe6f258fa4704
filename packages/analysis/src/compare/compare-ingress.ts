// Implements `kubewire ingress compare`. It simulates sample requests against the nginx.conf of a running ingress-nginx
// (`theirs`) and the one that Kubewire generates from the same objects (`ours`). It reuses the code of `kubewire diff`
// to choose the requests and classify the differences, with ingress-nginx as the "before" side.

import { groupBy, keyOf } from '@kubewire/kube-model'
import { definedOptions } from '@kubewire/kube-model/internal'
import {
  type LuaPort,
  type Model,
  modelLua,
  renderConfig,
  type SimulatedRequest,
  type SourceNode,
  sourceTree,
} from '@kubewire/nginx-gen'
import { effectiveDirectives } from '@kubewire/nginx-gen/internal'
import { classifyHost, type RequestFinding } from '../diff/classify/compare-host.ts'
import { printRequest } from '../diff/classify/witness.ts'
import type { RequestEvaluator } from '../diff/evaluate/entry-points.ts'
import { type HostRequests, sampleRequests, serverSamples } from '../diff/samples/sample-requests.ts'
import { outsideAddress } from '../engine/client.ts'
import { InputError } from '../errors.ts'
import {
  configMapNamed,
  controllerConfigMaps,
  findController,
  type InferredController,
} from '../input/find-controller.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { ingressChanges } from '../versions/ingress-changes.ts'
import { isWithin, printVersion, runningVersions } from '../versions/running-version.ts'
import {
  type ComparedSample,
  type Comparison,
  comparisonOf,
  type Dump,
  type SampleResult,
  sameResult,
} from './comparison.ts'
import { type ConfigResult, configSimulator, listenPort } from './config-simulator.ts'
import { type DirectiveDifference, differingDirectives, notSet } from './directives.ts'
import { luaDifferences, mapDifferences, streamDifferences } from './global-settings.ts'
import {
  canaryDifferences,
  explainDirectiveDifference,
  explainRequestDifference,
  type IngressCompareContext,
} from './ingress-causes.ts'
import { configSamples, readNginxConf, serversOf, upstreamLua, versionsOf } from './read-nginx-conf.ts'

/** The running controller's nginx.conf, flags and version. */
export interface IngressCompareOptions {
  readonly config: Dump
  readonly flags?: IngressOptions
  readonly runningVersion?: string
  /** True if the input has only some of the Ingresses. Hosts that appear only in nginx.conf are then not compared. */
  readonly isPartial?: boolean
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

type Simulator = (request: SimulatedRequest) => ConfigResult
type Simulators = { readonly theirs: Simulator; readonly ours: Simulator }

/**
 * Compares the running nginx.conf with Kubewire's, request by request and then in its global settings.
 *
 * @throws InputError if nginx.conf cannot be used, or `--configmap` names a ConfigMap that its namespace lacks
 */
export function compareIngress(
  input: Input,
  { config, flags = {}, runningVersion, isPartial, progress }: IngressCompareOptions,
): Comparison {
  const running = readNginxConf(config)
  const { controller, configMapNote } = inferController(input, flags, running)
  // The range of ingress-nginx versions that could have generated the running nginx.conf.
  const possibleVersions = versionsOf(running)
  // Trust the user's version. Trust an image tag only if that version could have generated this nginx.conf.
  const exactVersion = runningVersions('ingress-nginx', input.objects, runningVersion).find(
    (candidate) => runningVersion || isWithin(candidate, possibleVersions),
  )
  // Otherwise assume the oldest possible version, so that no change since then is missed.
  const version = exactVersion ?? { number: possibleVersions.since, source: { kind: 'File', name: config.fileName } }
  // `changes` lists how ingress-nginx has changed since that version, which may explain a difference.
  const context = { ...controller, input, changes: ingressChanges(input, controller, version) }
  // The model describes the nginx configuration that Kubewire derives from the objects.
  const model = controller.translation.value
  const ours = sourceTree(renderConfig(model))
  // The simulator cannot run Lua, so each side passes a function that imitates its controller's Lua blocks.
  const simulators: Simulators = {
    theirs: configSimulator(running, upstreamLua(model, listenPort(running, 'https'))),
    ours: configSimulator(ours, withEndpoints(model)),
  }
  const hosts = sampleRequests([...serverSamples(model), ...(isPartial ? [] : configSamples(running))])
  const globalDifferences = [
    ...luaDifferences(running, controller),
    ...mapDifferences(running, ours),
    ...(isPartial ? [] : streamDifferences(running, ours, model)),
  ]
  const results = [
    ...hosts.flatMap((samples, index) => {
      progress?.(`host ${index + 1} of ${hosts.length}`)
      return compareHost(samples, simulators, context)
    }),
    ...globalDifferences.map((one) => explainDirectiveDifference(one, { question: one.name }, context)),
    ...canaryDifferences(model),
  ]
  const inputNotes = [
    configMapNote,
    printVersion('ingress-nginx', exactVersion ?? { ...version, number: possibleVersions.name }),
  ]
  if (isPartial) inputNotes.push('with -n or -l, TCP and UDP services are not compared')
  return comparisonOf('requests', results, { limits: limitations, read: inputNotes, changes: context.changes })
}

/**
 * Translates the Ingresses with the controller's flags as detected in the input, the IPv6 setting of the running
 * nginx.conf, and the user's `flags`, which take precedence.
 */
function inferController(
  input: Input,
  flags: IngressOptions,
  running: readonly SourceNode[],
): { readonly controller: InferredController; readonly configMapNote: string } {
  const ipv6 = listensOnIpv6(running)
  const detected = findController(input, flags)
  const controller = findController(input, { ...detected.options, ...detected.args, ipv6, ...definedOptions(flags) })
  const configMapNote = describeConfigMap(input, controller, flags.configMap ?? detected.args?.configMap)
  return { controller, configMapNote }
}

function listensOnIpv6(config: readonly SourceNode[]): boolean {
  return serversOf(config).some(({ children }) =>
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
  const others = controllerConfigMaps(snapshot).map(keyOf).join(' or ')
  throw new InputError(
    `--configmap names ${configMap}, which is not in the input${others && `; did you mean ${others}?`}`,
  )
}

/**
 * Returns the simulation of Kubewire's Lua code, changed to assume that every backend has endpoints. The running
 * nginx.conf does not list endpoints, so both sides must make that assumption.
 */
function withEndpoints(model: Model): LuaPort {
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
  const differencesAt = new Map<string, readonly DirectiveDifference[]>()
  return simulateHost(samples, simulators).flatMap(({ requestText, theirs, ours, finding }) => {
    const sample = {
      subject: samples.hostname,
      question: requestText,
      running: printResult(theirs),
      kubewire: printResult(ours),
    }
    const uncertainty = theirs.uncertainty ?? ours.uncertainty
    if (uncertainty !== undefined) return { verdict: 'not compared' as const, cause: uncertainty, witness: sample }
    if (finding !== undefined) return explainRequestDifference(finding, theirs, ours, context)
    const locationsKey = theirs.contextKey + ours.contextKey
    const differences =
      differencesAt.get(locationsKey) ??
      differingDirectives(theirs.directives(), ours.directives()).filter((one) => isReportable(one, context))
    differencesAt.set(locationsKey, differences)
    if (differences.length > 0)
      return differences.map((one) => explainDirectiveDifference(one, sample, context, theirs))
    return compareSnippetRules(theirs, ours, sample)
  })
}

/** One request from one client address, with the result of each nginx.conf. */
interface SimulatedPair {
  readonly requestText: string
  readonly theirs: ConfigResult
  readonly ours: ConfigResult
  /** The first difference between the two outcomes, if there is any. */
  readonly finding: RequestFinding | undefined
}

/**
 * Simulates the requests of one host on both sides. `classifyHost`, the comparison of `diff`, decides which requests to
 * send, but returns only the differences. So the simulators that it calls also record every result.
 */
function simulateHost(samples: HostRequests, simulators: Simulators): readonly SimulatedPair[] {
  // Each request has two results: first the running side's, then Kubewire's.
  const resultsByRequest = new Map<string, ConfigResult[]>()
  const recording =
    (simulate: Simulator): RequestEvaluator =>
    (request) => {
      const key = describeRequest(request)
      const result = simulate(request)
      resultsByRequest.set(key, [...(resultsByRequest.get(key) ?? []), result])
      // `diff` expects one result for each Ingress class or Gateway. Here there is only one, so its name is empty.
      return new Map([['', [result.accessPath]]])
    }
  const findings = groupBy(
    classifyHost(samples, [recording(simulators.theirs), recording(simulators.ours)], { isExact: true }),
    ({ request, client }) => describeRequest(request, client.address),
  )
  return [...resultsByRequest].map(([requestText, [theirs, ours]]) => {
    if (theirs === undefined || ours === undefined) throw new Error('both sides are asked')
    return { requestText, theirs, ours, finding: findings.get(requestText)?.[0] }
  })
}

function describeRequest(request: SimulatedRequest, address = request.clientAddress): string {
  return `${printRequest(request).request}${address === outsideAddress ? '' : ` from ${address}`}`
}

/**
 * Returns `not compared` if only the running nginx.conf has some `if` from a snippet. It may test something that no
 * sample request satisfies, such as a method or a user agent.
 */
function compareSnippetRules(theirs: ConfigResult, ours: ConfigResult, sample: ComparedSample): SampleResult {
  const rule = theirs.snippetRules.find((one) => !ours.snippetRules.some(({ text }) => text === one.text))
  if (rule === undefined) return sameResult
  return {
    verdict: 'not compared',
    cause: 'only nginx.conf has a rule for some of these requests',
    witness: { ...sample, running: `also has a condition on ${rule.variable}` },
  }
}

function printResult({ uncertainty, accessPath }: ConfigResult): string {
  return uncertainty ? 'not known' : accessPath.answer.text
}

/**
 * Reports whether a directive difference should be listed. Two are omitted, because the report covers them elsewhere:
 *
 * - the header X-Original-Forwarded-Host, if the running nginx.conf does not set it (listed as a change of 1.13);
 * - `real_ip` directives with SSL passthrough (listed as a limitation).
 */
function isReportable({ name, running }: DirectiveDifference, { options }: InferredController): boolean {
  if (name.endsWith(' x-original-forwarded-host')) return running !== notSet
  return !(options.sslPassthrough && name.includes('real_ip'))
}
