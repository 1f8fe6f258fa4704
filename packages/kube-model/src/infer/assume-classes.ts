// The IngressClass that a controller's installation brings, and the default class that the API server fills in.

import type { Ingress } from '../objects/ingress.ts'
import type { IngressClass } from '../objects/ingress-class.ts'
import { creationTimeMs, type KubeObject } from '../objects/meta.ts'
import { compareObjects } from '../snapshot.ts'

/** The controller's `--ingress-class` and `--controller-class`; the defaults are ingress-nginx's. */
export interface ClassOptions {
  readonly ingressClass?: string
  readonly controllerClass?: string
}

/** The controller's class, unless the objects hold one of that name or for that controller. */
export function assumeClasses(objects: readonly KubeObject[], options: ClassOptions = {}): readonly IngressClass[] {
  const { ingressClass: name = 'nginx', controllerClass: controller = 'k8s.io/ingress-nginx' } = options
  const isThere = classesOf(objects).some(
    ({ metadata, spec }) => metadata?.name === name || (name === 'nginx' && spec?.controller === controller),
  )
  if (isThere || !objects.some(({ kind }) => kind === 'Ingress')) return []
  return [{ apiVersion: 'networking.k8s.io/v1', kind: 'IngressClass', metadata: { name }, spec: { controller } }]
}

/** The class that an Ingress names, by field or by the older annotation. */
export function classOf({ metadata, spec }: Ingress): string | undefined {
  return spec?.ingressClassName ?? metadata?.annotations?.['kubernetes.io/ingress.class']
}

/** What the DefaultIngressClass admission plugin does to Ingresses that are not yet in a cluster. */
export function withDefaultClass(objects: readonly KubeObject[]): readonly KubeObject[] {
  // Of several, the newest counts, and then the first by name.
  const ingressClassName = classesOf(objects)
    .filter(({ metadata }) => metadata?.annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true')
    .sort((a, b) => (creationTimeMs(b) ?? 0) - (creationTimeMs(a) ?? 0) || compareObjects(a, b))[0]?.metadata?.name
  if (ingressClassName === undefined) return objects
  return objects.map((object: Ingress) =>
    object.kind === 'Ingress' && classOf(object) === undefined && object.metadata?.uid === undefined
      ? { ...object, spec: { ...object.spec, ingressClassName } }
      : object,
  )
}

function classesOf(objects: readonly KubeObject[]): readonly IngressClass[] {
  return objects.filter(({ kind }) => kind === 'IngressClass')
}
