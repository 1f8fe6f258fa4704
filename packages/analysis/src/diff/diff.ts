// Implements `diffDns`, `diffProxy` and `diffIngress`, which each compare the behaviour of one component for two
// inputs, such as two revisions of a repository's manifests. They compare the component's models (the DNS records,
// Service rules or routes that it derives from the objects). `diffIngress` also simulates sample requests.
// `diff` in diff-all.ts combines all three.

import { keyOf, type Problem, printRef } from '@kubewire/kube-model'
import { isAnalysedKind } from '../input/api-versions.ts'
import type { Corefile } from '../input/cluster-dns.ts'
import { describeSkipped, printCountAndNames } from '../input/describe-skipped.ts'
import { type InferredController, inferMainController } from '../input/find-controller.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import { type Input, isUnreadableInput } from '../input/input.ts'
import { checkNodeName, type ProxySettings } from '../input/proxy-input.ts'
import { type Source, toInput } from '../input/to-input.ts'
import { compareRequests, groupRequestChanges } from './access/requests.ts'
import type { RequestFinding } from './classify/compare-host.ts'
import { type DiffSide, prepareDiffSides } from './evaluate/sides.ts'
import { withStableAssumedAddresses } from './fields/assumed-addresses.ts'
import { dnsChanges } from './fields/dns-effects.ts'
import { effectsOutsideModel } from './fields/foreign-effects.ts'
import { diffGateways } from './fields/gateway-effects.ts'
import { ingressChanges } from './fields/ingress-effects.ts'
import { proxyChanges } from './fields/proxy-effects.ts'
import { diffEffects, type EffectChange } from './report/effect.ts'
import { describeChangedObjects } from './uncompared/not-modelled.ts'
import { cachedUncomparedChanges } from './uncompared/uncompared.ts'

/** The result of `diffDns`, `diffProxy` or `diffIngress`. */
export interface DiffResult {
  readonly changes: readonly EffectChange[]
  /** Descriptions of input that could not be compared and may differ. */
  readonly notCompared: readonly string[]
  /** Whether some of the input in `notCompared` is known to differ. */
  readonly hasUncomparedChanges?: boolean
  /** Errors for the documents that could not be read, on either side. */
  readonly problems: readonly Problem[]
}

/**
 * Returns the DNS records that differ between two inputs. If `corefile` is given, both inputs use it. Otherwise each
 * uses its own, and changed Corefile lines are reported too. Use `diff` to compare all components at once.
 */
export function diffDns(before: Source, after: Source, corefile?: Corefile, plugins?: Corefile['plugins']): DiffResult {
  const [oldInput, newInput] = [toInput(before), toInput(after)]
  // Addresses that manifests lack, such as cluster IPs, are invented. `withStableAssumedAddresses` gives each object the one that
  // it got in the old input, so that an invented address does not count as a change.
  return buildDiffResult(
    [oldInput, newInput],
    dnsChanges(oldInput.snapshot, withStableAssumedAddresses(oldInput)(newInput).snapshot, corefile, plugins),
  )
}

/**
 * Returns the Service addresses, endpoints and traffic policies that differ between two inputs. Use `diff` to compare
 * all components at once.
 */
export function diffProxy(before: Source, after: Source, settings: ProxySettings = {}): DiffResult {
  const [oldInput, newInput] = [toInput(before), toInput(after)]
  // Throws if the inputs have Nodes, but none with the name in `settings.node`.
  checkNodeName([oldInput.snapshot, newInput.snapshot], settings)
  return buildDiffResult(
    [oldInput, newInput],
    proxyChanges(oldInput.snapshot, withStableAssumedAddresses(oldInput)(newInput).snapshot, settings),
  )
}

/**
 * Returns the routes, backends, certificates and settings that differ between two inputs. Unless `ingressClass` is
 * given, the Ingresses and ConfigMaps of other controllers are also compared, field by field. Gateway API objects of
 * any class are compared using sample requests, with each other and with Ingresses. Lost protections on hosts with
 * Gateway API routes, such as removed authentication, come first. Use `diff` to compare all components at once.
 */
export function diffIngress(before: Source, after: Source, options: IngressOptions = {}): DiffResult {
  const inputs = [toInput(before), toInput(after)] as const
  const sides = prepareDiffSides(inputs, options)
  // Of the ingress controllers, simulate only the one that `options` selects.
  return buildIngressDiff(sides, compareRequests(sides, { includesAllControllers: false }).findings, options)
}

/**
 * Builds the result of `diffIngress` from the old and new input as prepared for simulation (`sides`), and from the
 * findings of the sample requests.
 */
export function buildIngressDiff(
  sides: readonly [DiffSide, DiffSide],
  findings: readonly RequestFinding[],
  options: IngressOptions,
): DiffResult {
  const inputs = [sides[0].input, sides[1].input] as const
  // The field-by-field comparison of the Gateway API objects, if there are any.
  const gatewayDiff = diffGateways(sides)
  // `lost` has the lost protections on hosts with Gateway API routes, `ofRoutes` the other changes on those hosts, and
  // `ofIngresses` the changes on hosts with only Ingresses.
  const requestChangeGroups = groupRequestChanges(inputs, findings)
  const routeChanges = [
    ...requestChangeGroups.lost,
    ...(gatewayDiff?.errorChanges ?? []),
    ...requestChangeGroups.ofRoutes,
    ...(gatewayDiff?.specChanges ?? []),
  ]
  // In a migration between Ingress and Gateway API, only one input has Ingresses, so their models cannot be compared.
  if (gatewayDiff?.isMigration)
    return buildDiffResult(inputs, [...routeChanges, ...requestChangeGroups.ofIngresses], gatewayDiff.notCompared)
  const oldController = inferMainController(inputs[0], options)
  const newController = inferMainController(withStableAssumedAddresses(inputs[0])(inputs[1]), options)
  const comparesOtherClasses = options.ingressClass === undefined
  const changes = [
    ...ingressChanges(oldController, newController),
    // Also compare what the controller's model omits: Ingresses with errors, TLS Secrets that are not in the input and,
    // with `comparesOtherClasses`, the Ingresses and ConfigMaps of other controllers.
    ...diffEffects(
      effectsOutsideModel(oldController, comparesOtherClasses),
      effectsOutsideModel(newController, comparesOtherClasses),
    ),
  ]
  // The sample requests already cover a host that moved between an Ingress and a route.
  const allChanges = [...routeChanges, ...changes.filter(({ subject }) => !gatewayDiff?.movedHostSubjects.has(subject))]
  const notCompared = [
    ...(gatewayDiff?.notCompared ?? []),
    ...ingressesNotCompared(oldController, newController, options),
  ]
  return buildDiffResult(inputs, allChanges, notCompared)
}

/** Returns the `notCompared` lines for Ingresses of other classes, and for a missing controller ConfigMap. */
function ingressesNotCompared(
  before: InferredController,
  after: InferredController,
  options: IngressOptions,
): readonly string[] {
  const lines: string[] = []
  const otherClassIngresses = [...before.ignoredIngresses, ...after.ignoredIngresses].map(keyOf)
  // Without `ingressClass`, the fields of these Ingresses are compared, so the line mentions only their behaviour.
  const prefix = options.ingressClass === undefined ? 'the behaviour of ' : ''
  if (otherClassIngresses.length > 0)
    lines.push(
      `${prefix}Ingresses of another class or of none (see --ingress-class, --watch-ingress-without-class): ${printCountAndNames(otherClassIngresses)}`,
    )
  const hasControllerConfigMap = [before, after].some(({ snapshot, translation }) =>
    [...snapshot.configMaps].some((one) => keyOf(one) === translation.value.options.configMap),
  )
  const expectsConfigMap = options.configMap !== undefined || after.snapshot.configMaps.size > 0
  if (expectsConfigMap && !hasControllerConfigMap)
    lines.push("the controller's ConfigMap, which was not found (see --configmap)")
  return lines
}

/** Returns a `notCompared` line that names the changed NetworkPolicies, which only `diff` compares. */
export function policiesNotCompared(inputs: readonly [Input, Input]): readonly string[] {
  // `isAnalysedKind` checks the API group, which excludes kinds of the same name such as Calico's NetworkPolicy.
  const policies = describeChangedObjects(inputs, (object) => object.kind === 'NetworkPolicy' && isAnalysedKind(object))
  return policies.length === 0 ? [] : [`NetworkPolicies (see kubewire diff): ${printCountAndNames(policies, 20)}`]
}

function buildDiffResult(
  inputs: readonly [Input, Input],
  changes: readonly EffectChange[],
  extraNotCompared: readonly string[] = [],
): DiffResult {
  const problems = inputs.flatMap((input) => input.problems)
  const objectsWithProblem = (code: string, label: string): readonly string[] => {
    const names = problems.filter((problem) => problem.code === code).map(({ object }) => printRef(object))
    return names.length === 0 ? [] : [`${label}: ${printCountAndNames(names)}`]
  }
  // The changes that no model covers. Those in `mayAffectAccess` may affect access, and those in `harmless` cannot.
  const uncompared = cachedUncomparedChanges(inputs)
  const notCompared = [
    ...extraNotCompared,
    ...policiesNotCompared(inputs),
    ...uncompared.mayAffectAccess,
    ...uncompared.harmless,
    ...objectsWithProblem('MODEL_YAML', 'documents that do not parse'),
    ...objectsWithProblem('CLI_DUPLICATE_OBJECT', 'all but the last definition of objects that have several'),
    ...objectsWithProblem('CLI_NO_PODS', 'the endpoints of Services whose Pods are not in the files'),
    // Omit the files that are not manifests, and those that the kustomization of their directory does not list.
    ...describeSkipped(
      inputs
        .flatMap(({ skipped = [] }) => skipped)
        .filter(({ reason }) => reason !== 'not-manifest' && reason !== 'unlisted'),
    ),
  ]
  return {
    changes,
    notCompared,
    hasUncomparedChanges: uncompared.mayAffectAccess.length > 0,
    problems: problems.filter(isUnreadableInput),
  }
}
