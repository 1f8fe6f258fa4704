// The two sides of a diff, ready for requests. A converter's output has only Gateways and routes, and repositories
// lack Secrets and Pods, so both sides are completed in the same way.

import {
  type ConfigMap,
  groupBy,
  type Ingress,
  type KubeObject,
  objectKey,
  printRef,
  type Service,
} from '@kubewire/kube-model'
import { gatewayKindOf, routeServices } from '@kubewire/kube-model/gateway'
import { appliedObjects, classOf } from '@kubewire/kube-model/infer'
import { definedOptions } from '@kubewire/kube-model/internal'
import type { Model } from '@kubewire/nginx-gen'
import { offlineGatewayOptions } from '@kubewire/nginx-gen/gateway'
import { nginx } from '../../engine/ingress-rules.ts'
import { isReadKind } from '../../input/api-versions.ts'
import { type Controller, controllerConfigMaps, findController, nginxClasses } from '../../input/find-controller.ts'
import { routesOf } from '../../input/gateway-input.ts'
import type { IngressOptions } from '../../input/ingress-input.ts'
import type { Input } from '../../input/input.ts'
import { assumedSecrets } from '../../input/referenced-secrets.ts'
import { toInput } from '../../input/to-input.ts'
import { vendorAnnotations } from '../../input/vendor-objects.ts'

/** One side, ready for requests. It extends the controller that serves its Gateways. */
export interface Side extends Controller {
  /** As it was given. */
  readonly input: Input
  readonly model: Model
  /** The same for Gateways of another implementation, which does not read the controller's ConfigMap. */
  readonly foreignModel: Model
  /** Gateways of another implementation, by `printRef`. */
  readonly foreign: ReadonlySet<string>
  /** The controllers of further classes that look like those of ingress-nginx. */
  readonly otherControllers: readonly Controller[]
}

/** Marks an assumed Service that is referred to by a port name: its port numbers cannot be compared. */
export const unknownPortsLabel = 'kubewire/unknown-ports'

/** Whether there are Gateway API objects, and only one side has Ingresses. */
export function isConversion(inputs: readonly Input[]): boolean {
  return inputs.some(hasGatewayObjects) && inputs.filter(({ snapshot }) => snapshot.ingresses.size > 0).length === 1
}

/** Whether an input has any object of Gateway API. */
export function hasGatewayObjects({ objects }: Input): boolean {
  return objects.some((one) => gatewayKindOf(one) !== undefined)
}

/** Completes both inputs. In a conversion, each side borrows the supporting objects that only the other has. */
export function completeSides(
  inputs: readonly [Input, Input],
  options: IngressOptions,
  converts: boolean = isConversion(inputs),
): readonly [Side, Side] {
  const ingresses = inputs.flatMap(({ snapshot }) => [...snapshot.ingresses])
  const hasSettings = inputs.some(({ snapshot }) => controllerConfigMaps(snapshot).length > 0)
  const hasSnippet = ingresses.some((one) => vendorAnnotations(one).some((key) => key.endsWith('-snippet')))
  const added: KubeObject[] = [...assumedServices(inputs), ...assumedSecrets(inputs)]
  if (hasSnippet && !hasSettings) added.push(permissiveSettings)
  if (converts)
    for (const one of inputs.flatMap(({ objects }) => appliedObjects(objects.filter(isReadKind))))
      if (one.kind !== 'Ingress' && gatewayKindOf(one) === undefined) added.push(one)

  const isMeantForNginx = (ingress: Ingress): boolean =>
    classOf(ingress) === undefined && vendorAnnotations(ingress).some((key) => key.startsWith(nginx))
  const flags =
    converts || ingresses.some(isMeantForNginx) ? { watchWithoutClass: true, ...definedOptions(options) } : options
  return [sideOf(inputs[0], added, flags), sideOf(inputs[1], added, flags)]
}

function sideOf(input: Input, added: readonly KubeObject[], options: IngressOptions): Side {
  const completed = added.length === 0 ? input : toInput([...added, ...input.objects.filter(isReadKind)])
  const own = findController(completed, options)
  const classes = options.ingressClass === undefined ? nginxClasses(own) : []
  const mainClass = own.translation.accepted.length === 0 ? classes[0] : undefined
  const flags: IngressOptions = {
    ...options,
    ...(mainClass !== undefined && { ingressClass: mainClass }),
    ...(hasGatewayObjects(input) && { gateway: { ...offlineGatewayOptions, assumedClasses: ['*'] } }),
  }
  const controller = findController(completed, flags)
  const gatewaysOf = ({ translation }: Controller): readonly string[] =>
    translation.value.gateway?.resolution.gateways.map(({ ref }) => printRef(ref)) ?? []
  const handled = new Set(gatewaysOf(own))
  const foreign = new Set(gatewaysOf(controller).filter((name) => !handled.has(name)))
  const model = controller.translation.value
  const { watchWithoutClass: _takenByMain, ...ofOthers } = options
  return {
    ...controller,
    input,
    model,
    foreign,
    foreignModel: foreign.size === 0 ? model : findController(completed, { ...flags, configMap: '' }).translation.value,
    otherControllers: classes
      .filter((name) => name !== mainClass)
      .map((ingressClass) => findController(completed, { ...ofOthers, ingressClass })),
  }
}

// An Ingress with a snippet would otherwise be rejected, and its protections would go unnoticed.
const permissiveSettings: ConfigMap = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace: 'ingress-nginx', name: 'ingress-nginx-controller' },
  data: { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' },
}

function assumedServices(inputs: readonly Input[]): readonly Service[] {
  const uses = inputs.flatMap(({ snapshot }) => [
    ...[...snapshot.ingresses].flatMap(({ metadata, spec }) =>
      [
        spec?.defaultBackend,
        ...(spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? []).map(({ backend }) => backend),
      ]
        .flatMap((backend) => backend?.service ?? [])
        .map(({ name = '', port }) => ({ namespace: metadata?.namespace, name, port: port?.number, protocol: 'TCP' })),
    ),
    ...routesOf(snapshot).flatMap((route) =>
      routeServices(route).map((one) => ({ ...one, protocol: route.kind === 'UDPRoute' ? 'UDP' : 'TCP' })),
    ),
  ])
  const absent = groupBy(
    uses.filter(({ name, namespace }) => !inputs.some(({ snapshot }) => snapshot.services.get(name, namespace))),
    ({ namespace, name }) => objectKey(namespace, name),
  )
  return [...absent].map(([key, ofService]) => {
    const [namespace = '', name = ''] = key.split('/')
    const ports = new Map(
      ofService.flatMap(({ port, protocol }) =>
        port === undefined ? [] : [[`${port}/${protocol}`, { port, protocol }] as const],
      ),
    )
    return {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: {
        namespace,
        name,
        labels: ofService.some(({ port }) => port === undefined) ? { [unknownPortsLabel]: 'true' } : {},
      },
      spec: { clusterIP: 'None', ports: [...ports.values()] },
    }
  })
}
