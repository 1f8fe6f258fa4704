// Prints everything that lets traffic into a cluster, for any controller, as stable text for snapshot tests. Fields
// that may route or protect traffic are printed as declared, so that any change to them changes the text. An Ingress
// path also gets a note if the controller would not serve it at its declared host and path. For example:
//
//   Ingress shop/front, class nginx
//     shop.example.org/ (Prefix) → Service tea:80

import {
  compareText,
  type Ingress,
  type KubeObject,
  keyOf,
  printRef,
  type Service,
  sortedObjects,
} from '@kubewire/kube-model'
import type { GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { classOf } from '@kubewire/kube-model/infer'
import { gatewayFaults } from '@kubewire/nginx-gen/gateway'
import { controllerConfigMaps, simulateIngressesOnly } from '@kubewire/nginx-gen/internal'
import type { InferredController } from '../cluster/controllers.ts'
import { resolveCluster } from '../cluster/resolve-cluster.ts'
import { printFlowYaml } from '../engine/edit.ts'
import { type IngressPathRule, listIngressPathRules } from '../engine/ingress/ingress-rules.ts'
import { createServedPathLister, type ServedPath } from '../engine/ingress/served-paths.ts'
import { sampleUrl } from '../engine/web/publications.ts'
import { printObjectRef } from '../input/environments.ts'
import { gatewayRoutesOf } from '../input/gateway-input.ts'
import { describeHostPorts } from '../input/host-ports.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { mayHideObjects } from '../input/input.ts'
import { podIndex } from '../input/pod-index.ts'
import { placeholderPattern } from '../input/repository-files.ts'
import { resolveOtherGateways, specMandatedErrors } from '../input/spec-gateways.ts'
import { trafficAnnotations } from '../input/vendor-annotations.ts'
import { isVendorNetworking } from '../input/vendor-objects.ts'
import { parseRequestArguments } from '../layers/http-request.ts'
import { fieldLines, routeLines } from './spec-lines.ts'

type Section = readonly [title: string, lines: readonly string[]]

/** `rejected`: the controller ignores the whole Ingress. `denied`: it keeps the paths, but denies their requests. */
type IngressRefusal = 'rejected' | 'denied'

/**
 * Prints a section for each Ingress, Gateway, route, related ConfigMap, exposed Service, workload with host ports, and
 * networking object of another product (except network policies), sorted by title.
 */
export function printRoutes(input: Input, options: IngressOptions = {}): string {
  const { objects, skipped = [] } = input
  const snapshot: GatewaySnapshot = input.snapshot
  const controllers = resolveCluster(input, { ingress: options }).controllers()
  const errorsOf = createGatewayErrorLister(snapshot, controllers[0])
  const servedPathsOf = createServedPathLister(input, options)
  const refusalOf = createRefusalFinder(controllers, servedPathsOf)
  // Prints an object's spec or data as declared.
  const declaredSection = (object: KubeObject): Section => {
    const { spec, data } = object as { spec?: object; data?: object }
    return [
      printObjectRef(object),
      [...fieldLines(spec ?? data ?? {}), ...printAnnotations(object), ...errorsOf(object)],
    ]
  }
  const configMaps = new Set([
    ...controllerConfigMaps(snapshot),
    ...parameterConfigMaps(snapshot),
    ...extensionConfigMaps(snapshot),
  ])
  const services = new Map(objects.filter(({ kind }) => kind === 'Service').map((one) => [printObjectRef(one), one]))
  const sections: readonly Section[] = [
    ...sortedObjects(snapshot.ingresses).map((ingress) =>
      ingressSection(ingress, servedPathsOf(ingress), refusalOf(ingress)),
    ),
    ...gatewayRoutesOf(snapshot).map(
      (route): Section => [
        printObjectRef(route),
        [...routeLines(route), ...printAnnotations(route), ...errorsOf(route)],
      ],
    ),
    ...[...(snapshot.gateways ?? []), ...(snapshot.listenerSets ?? [])].map(declaredSection),
    ...[...configMaps].map(declaredSection),
    ...objects.filter((one) => isVendorNetworking(one) && !one.kind?.endsWith('NetworkPolicy')).map(declaredSection),
    ...[...services.values()].flatMap(serviceSections),
    ...hostPortSections(objects),
    // Input that was not rendered appears as a digest of its content, so that a change to it changes the snapshot.
    ...skipped
      .filter(mayHideObjects)
      .map(({ name, id = name, digest }): Section => [`not rendered: ${id}`, [`content ${digest}`]]),
  ]
  return sections
    .toSorted(([a], [b]) => compareText(a, b))
    .map(([title, lines]) => [`${title}\n`, ...lines.map((line) => `  ${line}\n`)].join(''))
    .join('')
}

/**
 * Returns a function that lists the errors of a Gateway or route, each as `Reason: field path`. These are the errors
 * that ingress-ts (Kubewire's ingress controller) reports for its own Gateways and, for the Gateways of other
 * controllers, those that every conformant implementation would report.
 */
function createGatewayErrorLister(
  snapshot: GatewaySnapshot,
  controller: InferredController,
): (object: KubeObject) => readonly string[] {
  const { value: model } = controller.translation
  const errors = [
    ...gatewayFaults(model),
    ...(gatewayRoutesOf(snapshot).length === 0
      ? []
      : specMandatedErrors(resolveOtherGateways(snapshot, model.gateway?.resolution))),
  ]
  return (object) => {
    const lines = errors
      // Omit missing backends, which may be defined in other files.
      .filter((error) => printRef(error.object) === printObjectRef(object) && error.reason !== 'BackendNotFound')
      .map(({ reason, path = 'spec' }) => `${reason}: ${path}`)
    return [...new Set(lines)]
  }
}

/** Returns a function that determines whether any of the controllers rejects an Ingress or denies its requests. */
function createRefusalFinder(
  controllers: readonly InferredController[],
  servedPathsOf: (ingress: Ingress) => readonly ServedPath[],
): (ingress: Ingress) => IngressRefusal | undefined {
  const rejectedIngresses = new Set(controllers.flatMap(({ translation }) => translation.refused.map(printRef)))
  return (ingress) => {
    if (rejectedIngresses.has(printObjectRef(ingress))) return 'rejected'
    return controllers.some((controller) => isDenied(controller, servedPathsOf(ingress))) ? 'denied' : undefined
  }
}

interface WithParameters {
  readonly parametersRef?: { readonly name: string; readonly namespace?: string }
  readonly infrastructure?: WithParameters
}

/** Returns the ConfigMaps that Gateways and GatewayClasses name in `parametersRef`. */
function parameterConfigMaps({ gateways, gatewayClasses, configMaps }: GatewaySnapshot): readonly KubeObject[] {
  return [...(gateways ?? []), ...(gatewayClasses ?? [])].flatMap(({ metadata, spec = {} }) => {
    // A GatewayClass has the reference in its spec, and a Gateway under `infrastructure`.
    const { infrastructure, parametersRef = infrastructure?.parametersRef } = spec as WithParameters
    if (!parametersRef) return []
    return configMaps.get(parametersRef.name, parametersRef.namespace ?? metadata?.namespace) ?? []
  })
}

/** Returns the ConfigMaps that routes name in ExtensionRef filters. */
function extensionConfigMaps(snapshot: GatewaySnapshot): readonly KubeObject[] {
  return gatewayRoutesOf(snapshot).flatMap(({ metadata, spec }) => {
    const rulesAndBackends = (spec?.rules ?? []).flatMap((rule) => [rule, ...(rule.backendRefs ?? [])])
    return rulesAndBackends
      .flatMap(({ filters = [] }) => filters)
      .flatMap(({ extensionRef }) => {
        if (extensionRef?.kind !== 'ConfigMap') return []
        return snapshot.configMaps.get(extensionRef.name, metadata?.namespace) ?? []
      })
  })
}

/**
 * Reports whether an invalid annotation value makes the controller deny an Ingress's requests. Problems that other
 * files or a variable substitution could resolve are ignored, so that they do not change the snapshot. Annotations
 * apply to all paths of the Ingress, so only its first served path is tried.
 */
function isDenied(
  { translation: { value: model, problems } }: InferredController,
  [first]: readonly ServedPath[],
): boolean {
  // `placeholderPattern` matches a variable that has not been substituted, such as `${NAME}`.
  if (first === undefined || placeholderPattern.test(JSON.stringify(first.ingress.metadata?.annotations ?? {})))
    return false
  const denyingProblems = problems.filter(
    ({ code, effect, object }) =>
      code === 'NGX_ANNOTATION_VALUE' && effect === 'denies' && printRef(object) === printObjectRef(first.ingress),
  )
  if (denyingProblems.length === 0) return false
  // The client address is an arbitrary external one.
  const request = parseRequestArguments([sampleUrl('https', first.host, first.path)], [], '192.0.2.99')
  return simulateIngressesOnly(model, request, denyingProblems).decision.kind === 'denied'
}

/** Prints the annotations that may affect traffic, such as those of ingress controllers and external-dns. */
function printAnnotations(object: KubeObject): readonly string[] {
  return fieldLines(trafficAnnotations(object))
}

function ingressSection(
  ingress: Ingress,
  servedIngressPaths: readonly ServedPath[],
  refusal: IngressRefusal | undefined,
): Section {
  const hostPathOf = ({ host, path }: Pick<IngressPathRule, 'host' | 'path'>): string => `${host || '*'}${path || '/'}`
  const byField = Map.groupBy(servedIngressPaths, ({ field }) => field)
  const paths = listIngressPathRules([ingress]).map((rule) => {
    const { host, path, pathType, backend, field } = rule
    // The line says where the rule is served only if that differs from its declared host and path.
    const hostPaths = (byField.get(field) ?? []).map(hostPathOf).sort().join(', ')
    const servedAt = hostPaths === '' ? ', not served' : `, served at ${hostPaths}`
    const note = hostPaths === hostPathOf(rule) ? '' : servedAt
    const { name, port } = backend?.service ?? {}
    const to = name === undefined ? printFlowYaml(backend ?? {}) : `Service ${name}:${port?.name || port?.number}`
    return `${host || '*'}${path} (${pathType}) → ${to}${note}`
  })
  return [
    `Ingress ${keyOf(ingress)}, class ${classOf(ingress) ?? '(default)'}${refusal ? `, ${refusal} by the controller` : ''}`,
    [...paths.sort(), ...fieldLines({ tls: ingress.spec?.tls }), ...printAnnotations(ingress)],
  ]
}

/**
 * Returns a section for a Service, or none for a plain ClusterIP Service without external IPs, affinity or traffic
 * annotations.
 */
function serviceSections(service: Service): readonly Section[] {
  const { type = 'ClusterIP', ports = [], clusterIP: _ip, clusterIPs: _ips, ...spec } = service.spec ?? {}
  const annotationLines = printAnnotations(service)
  const isExposed = type !== 'ClusterIP' || spec.externalIPs?.length
  const hasTrafficSettings = spec.sessionAffinity === 'ClientIP' || annotationLines.length > 0
  if (!isExposed && !hasTrafficSettings) return []
  const lines = ports.map(
    ({ port, protocol = 'TCP', targetPort = port, nodePort }) =>
      `${protocol} ${port}${nodePort ? `, node port ${nodePort}` : ''} → ${targetPort}`,
  )
  return [[`${printObjectRef(service)}, ${type}`, [...lines, ...fieldLines(spec), ...annotationLines]]]
}

/** Returns a section for each workload that uses the host network or host ports. */
function hostPortSections(objects: readonly KubeObject[]): readonly Section[] {
  const workloads = new Map(podIndex(objects).all.map(({ ref, spec }) => [printRef(ref), spec]))
  return [...workloads].flatMap(([name, spec]): readonly Section[] => {
    const lines = spec.hostNetwork ? ['hostNetwork'] : describeHostPorts(spec)
    return lines.length > 0 ? [[name, lines]] : []
  })
}
