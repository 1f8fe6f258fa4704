// Describes the objects of the user's files that the demo stores, but does not act on.

import { type KubeObject, keyOf, snapshotOf } from '@kubewire/kube-model'
import { type GatewaySnapshot, gatewayKindOf } from '@kubewire/kube-model/gateway'
import { classOf } from '@kubewire/kube-model/infer'
import { defaultGatewayController } from '@kubewire/nginx-gen/gateway'
import { demoWorkloadKinds } from './plan-workloads.ts'

const usedKinds = new Set([
  ...demoWorkloadKinds,
  ...['Namespace', 'Node', 'Pod', 'ConfigMap', 'Secret', 'CustomResourceDefinition'],
  ...['Service', 'Endpoints', 'EndpointSlice', 'Ingress', 'IngressClass'],
])

/** Returns one line for each kind or feature, with the objects that have it. */
export function describeNotRun(objects: readonly KubeObject[]): readonly string[] {
  const snapshot: GatewaySnapshot = snapshotOf(objects)
  const { services, ingresses, ingressClasses, gateways = [], gatewayClasses } = snapshot
  const unused = objects.filter((object) => !usedKinds.has(object.kind ?? '') && gatewayKindOf(object) === undefined)
  const pending = [...services].filter(
    ({ spec, status }) => spec?.type === 'LoadBalancer' && !status?.loadBalancer?.ingress?.length,
  )
  const servesIngressClass = (name = 'nginx'): boolean =>
    name === 'nginx' || ingressClasses.get(name)?.spec?.controller === 'k8s.io/ingress-nginx'
  const servesGatewayClass = (name = ''): boolean =>
    name === 'kubewire' || gatewayClasses?.get(name)?.spec?.controllerName === defaultGatewayController
  const otherIngresses = [...ingresses].filter((ingress) => !servesIngressClass(classOf(ingress)))
  const otherGateways = [...gateways].filter(({ spec }) => !servesGatewayClass(spec?.gatewayClassName))
  return [
    ...[...Map.groupBy(unused, ({ kind }) => kind)].flatMap(([kind, group]) =>
      linesFor(kind === 'NetworkPolicy' ? 'enforce NetworkPolicy' : `run ${kind}`, group),
    ),
    ...linesFor('give a LoadBalancer Service an external address', pending),
    ...linesFor('serve an Ingress of another class than nginx', otherIngresses),
    ...linesFor('serve a Gateway of another class than kubewire, or its routes', otherGateways),
  ]
}

function linesFor(action: string, objects: readonly KubeObject[]): readonly string[] {
  return objects.length === 0 ? [] : [`the demo does not ${action}: ${objects.map(keyOf).join(', ')}`]
}
