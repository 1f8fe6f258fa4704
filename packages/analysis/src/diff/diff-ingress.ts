// Implements `diffIngress`, which compares how Ingresses and Gateways route requests in an old and a new input, such as
// two revisions of a repository's manifests. It simulates sample requests, and compares the controller's models: the
// nginx servers and backends that it derives from the objects.

import { type KubeObject, keyOf, withDefaultNamespace } from '@kubewire/kube-model'
import type { InferredController } from '../cluster/controllers.ts'
import { resolveCluster } from '../cluster/resolve-cluster.ts'
import { printCountAndNames } from '../input/describe-skipped.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import { type Source, toInput } from '../input/to-input.ts'
import { groupRequestChanges } from './access/request-entries.ts'
import { compareRequests } from './access/requests.ts'
import type { RequestFinding } from './classify/compare-host.ts'
import { buildDiffResult, type DiffResult } from './diff-result.ts'
import { type DiffSide, prepareDiffSides } from './evaluate/sides.ts'
import { withStableAssumedAddresses } from './fields/assumed-addresses.ts'
import { effectsOutsideModel } from './fields/foreign-effects.ts'
import { diffGateways } from './fields/gateway-effects.ts'
import { ingressChanges } from './fields/ingress-effects.ts'
import { diffEffects } from './report/effect.ts'
import { touchedObjects } from './uncompared/touched-input.ts'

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
 * findings of the sample requests. The changes are listed in this order:
 *
 * 1. lost protections on hosts with Gateway API routes
 * 2. changed errors that keep an object from being served as written
 * 3. other changed results of sample requests to those hosts
 * 4. changed fields of Gateway API objects
 * 5. changes on hosts with only Ingresses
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
  const oldController = resolveCluster(inputs[0], { ingress: options }).controller()
  const newController = resolveCluster(withStableAssumedAddresses(inputs[0])(inputs[1]), {
    ingress: options,
  }).controller()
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
    ...ingressesNotCompared(oldController, newController, options, touchedObjects(inputs)),
  ]
  return buildDiffResult(inputs, allChanges, notCompared)
}

export const missingConfigMapLine = "the controller's ConfigMap, which was not found (see --configmap)"

/** Returns the `notCompared` lines for touched Ingresses of other classes, and for a missing controller ConfigMap. */
function ingressesNotCompared(
  before: InferredController,
  after: InferredController,
  options: IngressOptions,
  touched: readonly KubeObject[],
): readonly string[] {
  const lines: string[] = []
  const touchedIngresses = new Set(
    touched
      .filter(({ kind }) => kind === 'Ingress')
      .map(withDefaultNamespace)
      .map(keyOf),
  )
  const ignoredBySide = [before, after].map(({ ignoredIngresses }) => new Set(ignoredIngresses.map(keyOf)))
  // An edit of an IngressClass can give an unchanged Ingress to another controller.
  const otherClassIngresses = ignoredBySide
    .flatMap((keys) => [...keys])
    .filter((key) => touchedIngresses.has(key) || !ignoredBySide.every((keys) => keys.has(key)))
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
  if (expectsConfigMap && !hasControllerConfigMap) lines.push(missingConfigMapLine)
  return lines
}
