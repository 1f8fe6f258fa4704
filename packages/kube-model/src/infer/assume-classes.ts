// Completes manifests that are read without a cluster. It adds the IngressClass that would be installed with the
// ingress controller, and the default class that the API server would set on new Ingresses.

import type { Ingress } from '../objects/ingress.ts'
import type { IngressClass } from '../objects/ingress-class.ts'
import { creationTimeMs, type KubeObject } from '../objects/meta.ts'
import { compareObjects } from '../snapshot.ts'

/**
 * The controller's `--ingress-class` and `--controller-class`. The defaults are those of ingress-nginx, `nginx` and
 * `k8s.io/ingress-nginx`.
 */
export interface ClassOptions {
  readonly ingressClass?: string
  readonly controllerClass?: string
}

/**
 * Returns the IngressClass to add for the controller, or an empty list if the objects have no Ingress or already have
 * the class. They have it if an IngressClass is named `options.ingressClass`. If that option has its default value,
 * `nginx`, a class of any name also counts, provided that its `spec.controller` is `options.controllerClass`.
 */
export function assumeClasses(objects: readonly KubeObject[], options: ClassOptions = {}): readonly IngressClass[] {
  const { ingressClass: name = 'nginx', controllerClass: controller = 'k8s.io/ingress-nginx' } = options
  const hasControllerClass = ingressClassesOf(objects).some(
    ({ metadata, spec }) => metadata?.name === name || (name === 'nginx' && spec?.controller === controller),
  )
  if (hasControllerClass || !objects.some(({ kind }) => kind === 'Ingress')) return []
  return [{ apiVersion: 'networking.k8s.io/v1', kind: 'IngressClass', metadata: { name }, spec: { controller } }]
}

/** Returns an Ingress's class, from `spec.ingressClassName` or else the deprecated annotation. */
export function classOf({ metadata, spec }: Ingress): string | undefined {
  return spec?.ingressClassName ?? metadata?.annotations?.['kubernetes.io/ingress.class']
}

/**
 * Sets the default class on Ingresses without a class, as the DefaultIngressClass admission plugin does on creation. An
 * Ingress with a UID has already been created, and is left alone.
 */
export function withDefaultIngressClass(objects: readonly KubeObject[]): readonly KubeObject[] {
  // If several classes are marked as default, the newest wins, and then the first by name.
  const [defaultClass] = ingressClassesOf(objects)
    .filter(({ metadata }) => metadata?.annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true')
    .sort((a, b) => (creationTimeMs(b) ?? 0) - (creationTimeMs(a) ?? 0) || compareObjects(a, b))
  const ingressClassName = defaultClass?.metadata?.name
  if (ingressClassName === undefined) return objects
  return objects.map((object: Ingress) => {
    const isNewIngress = object.kind === 'Ingress' && object.metadata?.uid === undefined
    return isNewIngress && classOf(object) === undefined
      ? { ...object, spec: { ...object.spec, ingressClassName } }
      : object
  })
}

function ingressClassesOf(objects: readonly KubeObject[]): readonly IngressClass[] {
  return objects.filter(({ kind }) => kind === 'IngressClass')
}
