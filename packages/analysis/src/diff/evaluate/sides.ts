// Prepares the two inputs of a diff (its old and new side) for simulating requests. Repositories often lack Services
// and Secrets, and the output of an Ingress converter has only Gateways and routes, so the same assumed objects are
// added to both sides.

import { type Ingress, type KubeObject, printRef } from '@kubewire/kube-model'
import { gatewayKindOf } from '@kubewire/kube-model/gateway'
import { appliedObjects, classOf, podTemplateOf } from '@kubewire/kube-model/infer'
import { withoutUndefined } from '@kubewire/kube-model/internal'
import type { Model } from '@kubewire/nginx-gen'
import { offlineGatewayOptions } from '@kubewire/nginx-gen/gateway'
import { type InferredController, installedControllers, otherNginxClasses } from '../../cluster/controllers.ts'
import { otherControllerOf } from '../../cluster/gateway-controllers.ts'
import { resolveCluster, type SimulatedCluster } from '../../cluster/resolve-cluster.ts'
import { nginxAnnotationPrefix } from '../../engine/ingress/ingress-rules.ts'
import { isAnalysedKind } from '../../input/api-versions.ts'
import { printObjectRef } from '../../input/environments.ts'
import type { IngressOptions } from '../../input/ingress-input.ts'
import type { Input } from '../../input/input.ts'
import { buildAssumedSecrets } from '../../input/referenced-secrets.ts'
import { toInput } from '../../input/to-input.ts'
import { vendorAnnotations } from '../../input/vendor-annotations.ts'
import { assumedServices } from './assumed-services.ts'

/**
 * One input of a diff, prepared for simulation. The inherited fields describe the main controller: the simulated
 * ingress controller that serves one Ingress class and all Gateways.
 */
export interface DiffSide extends InferredController {
  /** The original input, without the objects that were added. */
  readonly input: Input
  /** The main controller's model of the nginx configuration. */
  readonly model: Model
  /**
   * The model for Gateways of another implementation. It is built without the controller's ConfigMap, which they would
   * not read.
   */
  readonly foreignGatewayModel: Model
  /** The Gateways of another implementation, as formatted by `printRef`. */
  readonly foreignGateways: ReadonlySet<string>
  /** The models for the Gateways that another installation of ingress-ts serves, by `printRef`. */
  readonly gatewayModels: ReadonlyMap<string, Model>
  /** The controllers of additional Ingress classes that appear to be ingress-nginx. */
  readonly otherControllers: readonly InferredController[]
}

/**
 * Reports whether the diff is a migration between Ingress and Gateway API: there are Gateway API objects, and only one
 * side has Ingresses.
 */
export function isGatewayApiMigration(inputs: readonly Input[]): boolean {
  return inputs.some(hasGatewayObjects) && inputs.filter(({ snapshot }) => snapshot.ingresses.size > 0).length === 1
}

/** Reports whether an input contains any Gateway API object. */
export function hasGatewayObjects({ objects }: Input): boolean {
  return objects.some((one) => gatewayKindOf(one) !== undefined)
}

/**
 * Adds the assumed objects to both inputs and builds their controller models. In a migration, each side also gets the
 * supporting objects, such as Services, that only the other side has.
 */
export function prepareDiffSides(
  inputs: readonly [Input, Input],
  options: IngressOptions,
  isMigration: boolean = isGatewayApiMigration(inputs),
): readonly [DiffSide, DiffSide] {
  const ingresses = inputs.flatMap(({ snapshot }) => [...snapshot.ingresses])

  // `vendorAnnotations` lists the keys of the annotations that a controller may act on.
  const hasSnippet = ingresses.some((one) => vendorAnnotations(one).some((key) => key.endsWith('-snippet')))
  const assumedObjects = [...assumedServices(inputs), ...buildAssumedSecrets(inputs)]

  const assumedFor = (input: Input): readonly KubeObject[] =>
    isMigration || (input === inputs[1] && hasOnlyMovedRules(inputs))
      ? [...assumedObjects, ...borrowedObjects(input, inputs)]
      : assumedObjects

  // All Ingresses without a class count as served in a migration, or if one of them has ingress-nginx annotations.
  const servesIngressesWithoutClass = isMigration || ingresses.some(isClasslessNginxIngress)
  const flags = servesIngressesWithoutClass ? { watchWithoutClass: true, ...withoutUndefined(options) } : options
  // Changes to the protections of a rejected Ingress would go unnoticed. But if only one side has the controller's
  // ConfigMap, its absence is the change.
  const lacksConfigMap = (input: Input): boolean =>
    resolveCluster(input, { ingress: options }).controller().unknownSettings.configMap
  const assumesSnippets = hasSnippet && lacksConfigMap(inputs[0]) === lacksConfigMap(inputs[1])
  return [
    buildDiffSide(inputs[0], assumedFor(inputs[0]), flags, assumesSnippets),
    buildDiffSide(inputs[1], assumedFor(inputs[1]), flags, assumesSnippets),
  ]
}

/** Reports whether the new side replaces some Ingresses by routes, and leaves out the Services and workloads. */
function hasOnlyMovedRules([before, after]: readonly [Input, Input]): boolean {
  const addsKind = (kind: RegExp, input: Input, other: Input): boolean => {
    const known = new Set(other.objects.map(printObjectRef))
    return input.objects.some((one) => kind.test(one.kind ?? '') && !known.has(printObjectRef(one)))
  }
  const hasApplications = after.snapshot.services.size > 0 || after.objects.some((one) => podTemplateOf(one))
  const leavesOutApplications = before.snapshot.services.size > 0 && !hasApplications
  return (
    leavesOutApplications && addsKind(/^(?:HTTP|GRPC)Route$/, after, before) && addsKind(/^Ingress$/, before, after)
  )
}

/** Returns the supporting objects of both sides. A side that installs a controller borrows no other, nor its ConfigMap. */
function borrowedObjects(borrower: Input, inputs: readonly Input[]): readonly KubeObject[] {
  const partsOf = (input: Input): readonly string[] =>
    installedControllers(input).flatMap(({ workload, args }) => [
      printObjectRef(workload),
      `ConfigMap ${args.configMap}`,
    ])
  const own = partsOf(borrower)
  const withheld = new Set(own.length === 0 ? [] : inputs.flatMap(partsOf).filter((name) => !own.includes(name)))
  // `isAnalysedKind` keeps the API groups and kinds that Kubewire analyses, which excludes a Knative Service, for
  // example.
  return inputs
    .flatMap(({ objects }) => appliedObjects(objects.filter(isAnalysedKind)))
    .filter((one) => one.kind !== 'Ingress' && gatewayKindOf(one) === undefined && !withheld.has(printObjectRef(one)))
}

function isClasslessNginxIngress(ingress: Ingress): boolean {
  return (
    classOf(ingress) === undefined && vendorAnnotations(ingress).some((key) => key.startsWith(nginxAnnotationPrefix))
  )
}

function buildDiffSide(
  input: Input,
  assumedObjects: readonly KubeObject[],
  options: IngressOptions,
  assumesSnippets: boolean,
): DiffSide {
  // Of two objects with the same kind and name the last one counts, so the input's own objects override the added ones.
  const completed =
    assumedObjects.length === 0 ? input : toInput([...assumedObjects, ...input.objects.filter(isAnalysedKind)])
  const clusterWith = (ingress: IngressOptions): SimulatedCluster =>
    resolveCluster(completed, { ingress, assumesSnippets })
  // `initialController` shows which classes and Gateways are handled with the given options. `controller`, below, serves
  // the Gateways of every class (`assumedClasses`).
  const cluster = clusterWith(options)
  const initialController = cluster.controller()
  const classes = options.ingressClass === undefined ? otherNginxClasses(initialController) : []
  // If the controller accepts no Ingress, the first other class that appears to be ingress-nginx becomes the main one.
  const mainClass = initialController.translation.accepted.length === 0 ? classes[0] : undefined
  const flags: IngressOptions = {
    ...options,
    ...(mainClass !== undefined && { ingressClass: mainClass }),
    ...(hasGatewayObjects(input) && { gateway: { ...offlineGatewayOptions, assumedClasses: ['*'] } }),
  }
  const controller = clusterWith(flags).controller()
  const model = controller.translation.value
  const served = cluster.gateways()
  const gatewayRefs = model.gateway?.resolution.gateways.map(({ ref }) => ref) ?? []
  const foreignGateways = new Set(gatewayRefs.map(printRef).filter((name) => !served.has(name)))
  const gatewayModels = new Map(
    [...served].flatMap(([name, { gateway }]) => {
      const other = otherControllerOf(served, gateway.ref, controller)
      // If no controller has `--enable-gateway-api`, the main one stands in.
      const isEnabled = installedControllers(completed).some(({ servesGateways }) => servesGateways)
      return other && isEnabled ? [[name, other.translation.value] as const] : []
    }),
  )

  return {
    ...controller,
    input,
    model,
    foreignGateways,
    gatewayModels,
    // `configMap: ''` builds the model without any ConfigMap.
    foreignGatewayModel:
      foreignGateways.size === 0 ? model : clusterWith({ ...flags, configMap: '' }).replacement().translation.value,
    otherControllers: classes.filter((name) => name !== mainClass).map(cluster.controllerOf),
  }
}
