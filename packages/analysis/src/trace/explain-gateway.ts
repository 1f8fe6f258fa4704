// Turns the simulation of a request to a Gateway into the explanation that `ingress explain` prints. An `Explanation`
// is a tree of steps, each with a label (`where`), a text (`what`) and the objects that cause it (`origin`). A branch
// is the outcome for one weighted backend of a rule.

import { type ConfigMap, type Explanation, keyOf, objectKey, printPercent } from '@kubewire/kube-model'
import type { ServiceBackend } from '@kubewire/kube-model/gateway'
import { type Model, printOutcome, type SimulatedRequest } from '@kubewire/nginx-gen'
import type { GatewayBranch, GatewayTrace, MatchEntry } from '@kubewire/nginx-gen/gateway'
import { explainHttpOutcome } from '../layers/http-request.ts'

/**
 * Describes the listener, the matching rules, and the outcome for each weighted backend. `port` is the Gateway's port
 * that got the request, `rules` are the matching rules by precedence, and `others` are further Gateways that match.
 */
export function explainGateway(
  model: Model,
  request: SimulatedRequest,
  { port, listener, rules, branches, others, isUncertain }: GatewayTrace,
): Explanation {
  const { scheme = 'http', method = 'GET', host, path = '/' } = request
  const secrets = (listener.object.tls?.certificateRefs ?? []).map(
    ({ name, namespace = listener.ref.namespace ?? '' }) => ({ kind: 'Secret', namespace, name }),
  )
  // `policy` is the ConfigMap that the Gateway names in `parametersRef`. Its `source` is `ConfigMap NAMESPACE/NAME`.
  const { policy } = port
  const optionalSteps: readonly (Explanation | false)[] = [
    policy !== undefined && {
      where: 'Gateway',
      what: `parametersRef applies ${policy.source}: ${configMapKeys(model, policy.source.replace('ConfigMap ', '')).join(', ')}`,
      origin: [port.gateway],
    },
    others.length > 0 && {
      where: 'other Gateways',
      what: 'also have a rule for this request; choose one with --gateway',
      origin: others,
    },
    scheme === 'https' && { where: 'certificate', what: "the listener's", origin: secrets },
    port.clientValidation?.isOptional === false && {
      where: 'access',
      what: 'unknown: the client certificate decides; the simulation continues',
    },
    isUncertain && { where: 'unknown', what: 'a regex of this host cannot be simulated, and is taken not to match' },
    rules.length === 0 && { where: 'rule', what: "no rule of this listener's routes matches" },
  ]
  return {
    where: `${method} ${scheme}://${host}${path}`,
    what: branches
      .map((branch) => printBranch(branch) + (branches.length > 1 ? ` [${printPercent(branch.probability)}]` : ''))
      .join(' or '),
    origin: [rules[0]?.route ?? port.gateway],
    steps: [
      {
        where: 'listener',
        what: `${listener.object.name} (port ${port.port}, hostname ${listener.hostname})`,
        origin: [listener.ref],
      },
      ...optionalSteps.filter((step) => step !== false),
      // Show the winning rule and up to three that it takes precedence over.
      ...rules.slice(0, 4).map(({ route, rule, match }, index) => ({
        where: index === 0 ? 'rule' : 'lower precedence',
        what: `spec.rules[${rule.index}]: ${printMatch(match)}`,
        origin: [route],
      })),
      ...outcomeSteps(model, request, branches),
    ],
  }
}

/** Returns the steps of a single branch as they are, and groups those of several under one `share` step each. */
function outcomeSteps(
  model: Model,
  request: SimulatedRequest,
  branches: readonly GatewayBranch[],
): readonly Explanation[] {
  if (branches.length === 1) return branches.flatMap((branch) => branchSteps(model, request, branch))
  return branches.map((branch) => ({
    where: 'share',
    what: printBranch(branch),
    probability: branch.probability,
    steps: branchSteps(model, request, branch),
  }))
}

/** Prints the conditions of a route match on one line, such as `PathPrefix /api, method GET`. */
export function printMatch({ exact, prefix, pattern, suffix, method, headers = [], query = [] }: MatchEntry): string {
  const printConditions = (label: string, list: typeof headers): readonly string[] =>
    list.map((one) => `${label} ${one.name} ${one.pattern === undefined ? `= ${one.value}` : `~ ${one.pattern}`}`)
  let path = `PathPrefix ${prefix || '/'}`
  if (exact !== undefined) path = `Exact ${exact}`
  else if (pattern !== undefined) path = `RegularExpression ${pattern}`
  // `suffix` is `/Method` for a gRPC match on a method of any service.
  const methodName = method ?? suffix?.slice(1)
  return [
    path,
    ...(methodName === undefined ? [] : [`method ${methodName}`]),
    ...printConditions('header', headers),
    ...printConditions('query', query),
  ].join(', ')
}

function printBackend({ service, port }: ServiceBackend): string {
  return `${keyOf(service)}:${port.port}`
}

function printBranch({ trace: { outcome }, target }: GatewayBranch): string {
  return printOutcome(
    outcome.kind === 'proxy' && target?.backend ? { ...outcome, upstream: printBackend(target.backend) } : outcome,
  )
}

/**
 * Returns the explanation steps for one weighted backend. `isExempt` means that the route's rule only answers ACME
 * challenges, and therefore bypasses allowlists and the Gateway's authentication.
 */
function branchSteps(
  model: Model,
  request: SimulatedRequest,
  { trace, target, isExempt }: GatewayBranch,
): readonly Explanation[] {
  if (target === undefined) return []
  const failure = model.gateway?.denied ?? target.failure
  if (failure !== undefined) return [{ where: 'why', what: failure }]
  // nginx selects a server and then jumps to a named location, which routes with equal settings share. The trace marks
  // that jump as `enters-class`. Skip the steps up to it, because `explainGateway` shows the matched rule instead.
  const laterSteps = trace.steps.slice(trace.steps.findIndex(({ fact }) => fact === 'enters-class') + 1)
  // The scheme `http` suppresses the step for the certificate, which `explainGateway` has already shown.
  const { steps = [] } = explainHttpOutcome(
    { ...request, scheme: 'http' },
    { ...trace, steps: laterSteps.filter(({ phase }) => phase !== 'content') },
    model,
  )
  const { externalAuth } = target.filters
  const tls = target.backend?.tls
  const optionalSteps: readonly (Explanation | false)[] = [
    isExempt === true && {
      where: 'ACME',
      what: "the rule only answers challenges, so it passes allow lists and the Gateway's authentication",
    },
    externalAuth !== undefined && {
      where: 'filter',
      what: `ExternalAuth asks ${printBackend(externalAuth.backend)} for ${externalAuth.pathPrefix}${request.path ?? '/'}; only 200 lets the request pass`,
    },
    ...target.filters.extensions.map(({ name }) => ({
      where: 'filter',
      what: `ExtensionRef applies ConfigMap ${name}: ${configMapKeys(model, objectKey(trace.variables['namespace'], name)).join(', ')}`,
    })),
    ...target.filters.mirrors.map(({ backend, fraction }) => ({
      where: 'filter',
      what: `${printPercent(fraction)} is mirrored to ${printBackend(backend)}`,
    })),
    tls !== undefined && {
      where: 'TLS',
      what: tls.isUnverified
        ? 'the certificate of the backend is not verified'
        : `the backend must have a certificate for ${tls.hostname}`,
    },
  ]
  return [...optionalSteps.filter((step) => step !== false), ...steps]
}

/** Returns the keys of a ConfigMap (`NAMESPACE/NAME`) that a Gateway or route refers to. */
function configMapKeys({ gateway }: Model, key: string): readonly string[] {
  const configMap: ConfigMap | undefined = gateway?.loaded.find((one) => one.kind !== 'Secret' && keyOf(one) === key)
  return Object.keys(configMap?.data ?? {}).sort()
}
