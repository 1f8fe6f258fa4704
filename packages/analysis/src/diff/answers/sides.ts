// The two sides of a diff with Gateway API objects. A converter's output has only Gateways and routes, and repositories
// lack Secrets and Pods, so both sides are completed in the same way.

import {
  type ClusterSnapshot,
  type ConfigMap,
  groupBy,
  type KubeObject,
  objectKey,
  printRef,
  type Secret,
  type Service,
  snapshotOf,
} from '@kubewire/kube-model'
import { gatewayKindOf, routeServices } from '@kubewire/kube-model/gateway'
import { appliedObjects } from '@kubewire/kube-model/infer'
import type { Model } from '@kubewire/nginx-gen'
import { offlineGatewayOptions } from '@kubewire/nginx-gen/gateway'
import { isReadKind } from '../../input/api-versions.ts'
import { type Controller, controllerConfigMaps, findController, nginxClasses } from '../../input/find-controller.ts'
import { routesOf } from '../../input/gateway-input.ts'
import type { IngressOptions } from '../../input/ingress-input.ts'
import type { Input } from '../../input/input.ts'
import { toInput } from '../../input/to-input.ts'

/** One side, ready for requests. */
export interface Side extends Controller {
  /** Every Service has an endpoint here. */
  readonly model: Model
  /** The same for Gateways of another implementation, which does not read the controller's ConfigMap. */
  readonly foreignModel: Model
  /** Gateways of another implementation, by `printRef`. */
  readonly foreign: ReadonlySet<string>
}

/** Marks an assumed Service that is referred to by a port name: its port numbers cannot be compared. */
export const unknownPortsLabel = 'kubewire/unknown-ports'

/** Completes both inputs. In a conversion, each side borrows the supporting objects that only the other has. */
export function gatewaySides(
  inputs: readonly [Input, Input],
  options: IngressOptions,
  isConversion: boolean,
): readonly [Side, Side] {
  const all = inputs.flatMap(({ objects }) => appliedObjects(objects.filter(isReadKind)))
  const known = snapshotOf(all)
  const assumed = [
    ...assumedServices(inputs, known),
    ...assumedPasswords(inputs, known),
    ...(controllerConfigMaps(known).length === 0 ? [permissiveSettings] : []),
  ]
  const borrowed = isConversion ? all.filter((one) => one.kind !== 'Ingress' && gatewayKindOf(one) === undefined) : []
  const sideOf = ({ objects }: Input): Side => {
    const input = toInput([...assumed, ...borrowed, ...objects.map((one) => withAssumedCa(one, known))])
    const own = findController(input, { watchWithoutClass: isConversion, ...options })
    const [ingressClass] =
      options.ingressClass === undefined && own.translation.accepted.length === 0 ? nginxClasses(own) : []
    const withAll = {
      watchWithoutClass: isConversion,
      ...options,
      ...(ingressClass === undefined ? {} : { ingressClass }),
      gateway: { ...offlineGatewayOptions, assumedClasses: ['*'] },
    }
    const controller = findController(input, withAll)
    const gatewaysOf = ({ translation }: Controller): readonly string[] =>
      translation.value.gateway?.resolution.gateways.map(({ ref }) => printRef(ref)) ?? []
    const handled = new Set(gatewaysOf(own))
    const foreign = new Set(gatewaysOf(controller).filter((name) => !handled.has(name)))
    const model = withEndpoints(controller)
    return {
      ...controller,
      model,
      foreign,
      foreignModel: foreign.size === 0 ? model : withEndpoints(findController(input, { ...withAll, configMap: '' })),
    }
  }
  return [sideOf(inputs[0]), sideOf(inputs[1])]
}

// An Ingress with a snippet would otherwise be rejected, and its protections would go unnoticed.
const permissiveSettings: ConfigMap = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace: 'ingress-nginx', name: 'ingress-nginx-controller' },
  data: { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' },
}

function withEndpoints({ translation: { value: model } }: Controller): Model {
  const endpoints = [{ address: '192.0.2.1', port: 80 }]
  return { ...model, backends: model.backends.map((one) => (one.service === undefined ? one : { ...one, endpoints })) }
}

function assumedServices(inputs: readonly Input[], { services }: ClusterSnapshot): readonly Service[] {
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
    uses.filter(({ name, namespace }) => services.get(name, namespace) === undefined),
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

/** Without its CA Secret an Ingress would deny everything. The annotation gets the prefix `assumed-` instead. */
function withAssumedCa(object: KubeObject, { secrets }: ClusterSnapshot): KubeObject {
  if (object.kind !== 'Ingress') return object
  const annotations = Object.entries(object.metadata?.annotations ?? {}).map(([key, value]) => {
    const [name = '', namespace] = String(value).split('/').reverse()
    return [secrets.get(name, namespace) ? key : key.replace(/(auth-tls|proxy-ssl)-secret$/, 'assumed-$&'), value]
  })
  return { ...object, metadata: { ...object.metadata, annotations: Object.fromEntries(annotations) } }
}

function assumedPasswords(inputs: readonly Input[], { secrets }: ClusterSnapshot): readonly Secret[] {
  return inputs
    .flatMap(({ snapshot }): readonly ConfigMap[] => [...snapshot.ingresses, ...snapshot.configMaps])
    .flatMap(({ metadata, data }) =>
      Object.entries(data ?? metadata?.annotations ?? {})
        .filter(([key]) => /(^|\/)auth-secret$/.test(key))
        .flatMap(([, value]) => {
          const [name = '', namespace = metadata?.namespace ?? ''] = String(value).split('/').reverse()
          return secrets.get(name, namespace)
            ? []
            : {
                apiVersion: 'v1',
                kind: 'Secret',
                metadata: { namespace, name },
                data: { auth: btoa(`${namespace}/${name}`.replaceAll(/[^ -~]/g, '')) },
              }
        }),
    )
}
