// `kubewire diff` compares the nginx configurations that the ingress controller would build from an old and a new set
// of objects. Some objects are missing from that configuration, wholly or in part, so this file lists their fields
// directly. Each field becomes an effect: a `subject` (an object or host), a field name (`question`) and a value
// (`answer`). The caller reports the effects that differ between the two sets.

import { type Ingress, keyOf, printRef, refOf } from '@kubewire/kube-model'
import { controllerConfigMaps } from '@kubewire/nginx-gen/internal'
import type { InferredController } from '../../cluster/controllers.ts'
import type { ObservedEffect } from '../report/effect.ts'
import { effectPerField } from '../report/effect.ts'
import { withSortedKeys } from '../report/flatten-value.ts'

/**
 * Returns effects for:
 *
 * - Ingresses that the controller rejects, that have an error, or that are canaries it cannot use (`NGX_CANARY`). They
 *   may still work in the cluster, if the cause is a Secret or setting that the given objects lack.
 * - TLS Secrets that this controller's Ingresses refer to, but that are not among the given objects.
 * - The Ingresses and ConfigMaps of other controllers, if `includesOtherControllers` is set.
 */
export function effectsOutsideModel(
  { snapshot, translation, ignoredIngresses }: InferredController,
  includesOtherControllers: boolean,
): readonly ObservedEffect[] {
  const errors = translation.problems.filter(
    ({ object, severity, code }) => object.kind === 'Ingress' && (severity === 'error' || code === 'NGX_CANARY'),
  )
  const invalidIngresses = [...translation.refused, ...errors.map(({ object }) => object)].flatMap(
    ({ name, namespace }) => snapshot.ingresses.get(name, namespace) ?? [],
  )
  const ofOtherControllers = new Set(ignoredIngresses)
  const thisControllerEffects = [
    ...[...new Set(invalidIngresses)].flatMap((ingress) => ingressFieldEffects(ingress, 'not served as written')),
    ...[...snapshot.ingresses]
      .filter((ingress) => !ofOtherControllers.has(ingress))
      .flatMap((ingress) => missingSecretEffects(snapshot, ingress)),
  ]
  if (!includesOtherControllers) return thisControllerEffects
  // Every controller ConfigMap except the one that this controller reads.
  const configMaps = controllerConfigMaps(snapshot).filter((one) => keyOf(one) !== translation.value.options.configMap)
  return [
    ...thisControllerEffects,
    ...ignoredIngresses.flatMap((ingress) => ingressFieldEffects(ingress, 'of another controller')),
    ...configMaps.flatMap((one) => effectPerField(`${printRef(refOf(one))} (of another controller)`, one.data)),
  ]
}

function missingSecretEffects(
  snapshot: InferredController['snapshot'],
  { metadata, spec }: Ingress,
): readonly ObservedEffect[] {
  // An entry without hosts is listed under `_`, the name of nginx's catch-all server.
  return (spec?.tls ?? []).flatMap(({ hosts = ['_'], secretName = '' }) => {
    if (secretName === '' || snapshot.secrets.get(secretName, metadata?.namespace) !== undefined) return []
    return hosts.map((host) => ({
      subject: `host ${host}`,
      question: `TLS Secret ${metadata?.namespace}/${secretName}`,
      answer: 'is used; it is not in the input',
    }))
  })
}

/** Returns effects for the annotations, paths and other spec fields of an Ingress. `label` says why it is listed. */
function ingressFieldEffects(ingress: Ingress, label: string): readonly ObservedEffect[] {
  const { rules = [], ...spec } = withSortedKeys(ingress.spec ?? {})
  // kubectl's own annotations, such as `last-applied-configuration`, do not affect traffic.
  const annotations = Object.entries(ingress.metadata?.annotations ?? {}).filter(([key]) => !key.startsWith('kubectl.'))
  return effectPerField(`${printRef(refOf(ingress))} (${label})`, {
    // The paths are reversed so that the first of two equal paths is kept, because `Object.fromEntries` keeps the last.
    ...Object.fromEntries([...annotations, ...rules.flatMap(backendsByPath).reverse()]),
    spec,
  })
}

type IngressRule = NonNullable<NonNullable<Ingress['spec']>['rules']>[number]

/** Returns the backend of each path of a rule, under a name such as `shop.example/api (Prefix)`. */
function backendsByPath({ host = '*', http }: IngressRule): readonly (readonly [name: string, backend: unknown])[] {
  // A rule without paths gets one empty path, so that its host is still compared.
  const paths = http?.paths ?? [{}]
  return paths.map(({ path = '', pathType = '', backend }) => [`${host}${path} (${pathType})`, backend ?? 'no backend'])
}
