// Warns about Ingresses that are not served because the input lacks something, such as their IngressClass. A
// controller sees the whole cluster, so it ignores such Ingresses silently. But a program that passes its own objects
// to `generateNginx` has more likely forgotten an object.

import { type ClusterSnapshot, type Problem, quoteFound, refOf, sortedObjects } from '@kubewire/kube-model'
import { classOf } from '@kubewire/kube-model/infer'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import { ownClass } from '../read/translate/select.ts'

/**
 * Returns a warning for each Ingress that is ignored because it names no class, because its class is neither this
 * controller's nor an IngressClass in the input, or because `watchNamespaceSelector` needs its missing Namespace. An
 * Ingress outside `watchNamespace`, or whose IngressClass is in the input but not selected, gets no warning.
 */
export function unselectedIngressProblems(snapshot: ClusterSnapshot, options: ControllerOptions): readonly Problem[] {
  const hasOwnClass = ownClass(snapshot, options)
  return sortedObjects(snapshot.ingresses).flatMap((ingress): Problem | [] => {
    const notSelected = (path: string, message: string): Problem => ({
      code: 'NGX_INGRESS_NOT_SELECTED',
      severity: 'warning',
      object: refOf(ingress, 'Ingress'),
      path,
      message,
      fallback: 'the Ingress is ignored',
    })
    const { namespace = 'default' } = ingress.metadata ?? {}
    if (options.watchNamespace && namespace !== options.watchNamespace) return []
    if (hasOwnClass(ingress)) {
      const selectsNamespacesByLabel = !options.watchNamespace && options.watchNamespaceSelector
      if (!selectsNamespacesByLabel || snapshot.namespaces.get(namespace) !== undefined) return []
      return notSelected(
        'metadata.namespace',
        `watchNamespaceSelector needs the Namespace ${namespace}; add it to the objects`,
      )
    }
    const name = classOf(ingress)
    if (name === undefined)
      return notSelected('spec.ingressClassName', 'it names no class; set one, or the option watchWithoutClass')
    if (snapshot.ingressClasses.get(name) !== undefined) return []
    // Without `spec.ingressClassName`, the name came from the annotation `kubernetes.io/ingress.class`.
    if (ingress.spec?.ingressClassName === undefined)
      return notSelected(
        'metadata.annotations',
        `its class is ${quoteFound(name)}; to serve it, set the option ingressClass`,
      )
    const remedy = `to serve it, add one with the controller ${options.controllerClass}`
    return notSelected('spec.ingressClassName', `the objects have no IngressClass ${quoteFound(name)}; ${remedy}`)
  })
}
