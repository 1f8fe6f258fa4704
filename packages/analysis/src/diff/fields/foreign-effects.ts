// Lists the raw fields of objects that the ingress controller's model does not fully represent, so that `diffIngress`
// does not miss a change to them. Each field becomes an effect: a name (`question`) and a value (`answer`) that are
// compared between the two inputs.

import { type Ingress, keyOf, printRef, refOf } from '@kubewire/kube-model'
import { controllerConfigMaps, type InferredController } from '../../input/find-controller.ts'
import type { ObservedEffect } from '../report/effect.ts'
import { leafEffects } from '../report/effect.ts'
import { withSortedKeys } from '../report/flatten-value.ts'

/**
 * Returns effects for:
 *
 * - Ingresses that have an error or a canary problem. They may work in the cluster, if the cause is a Secret or setting
 *   that the input lacks.
 * - TLS Secrets that are not in the input.
 * - The Ingresses and ConfigMaps of other controllers, if `includesOtherControllers` is set.
 */
export function foreignEffects(
  { snapshot, translation, ignoredIngresses }: InferredController,
  includesOtherControllers: boolean,
): readonly ObservedEffect[] {
  const errors = translation.problems.filter(
    ({ object, severity, code }) => object.kind === 'Ingress' && (severity === 'error' || code === 'NGX_CANARY'),
  )
  const rejected = [...translation.refused, ...errors.map(({ object }) => object)].flatMap(
    ({ name, namespace }) => snapshot.ingresses.get(name, namespace) ?? [],
  )
  const foreign = new Set(ignoredIngresses)
  const ownEffects = [
    ...[...new Set(rejected)].flatMap((ingress) => fieldEffects(ingress, 'not served as written')),
    ...[...snapshot.ingresses]
      .filter((ingress) => !foreign.has(ingress))
      .flatMap((ingress) => missingSecretEffects(snapshot, ingress)),
  ]
  if (!includesOtherControllers) return ownEffects
  const configMaps = controllerConfigMaps(snapshot).filter((one) => keyOf(one) !== translation.value.options.configMap)
  return [
    ...ownEffects,
    ...ignoredIngresses.flatMap((ingress) => fieldEffects(ingress, 'of another controller')),
    ...configMaps.flatMap((one) => leafEffects(`${printRef(refOf(one))} (of another controller)`, one.data)),
  ]
}

function missingSecretEffects(
  snapshot: InferredController['snapshot'],
  { metadata, spec }: Ingress,
): readonly ObservedEffect[] {
  return (spec?.tls ?? []).flatMap(({ hosts = ['_'], secretName = '' }) => {
    if (secretName === '' || snapshot.secrets.get(secretName, metadata?.namespace) !== undefined) return []
    return hosts.map((host) => ({
      subject: `host ${host}`,
      question: `TLS Secret ${metadata?.namespace}/${secretName}`,
      answer: 'is used; it is not in the input',
    }))
  })
}

function fieldEffects(ingress: Ingress, label: string): readonly ObservedEffect[] {
  const { rules = [], ...spec } = withSortedKeys(ingress.spec ?? {})
  const annotations = Object.entries(ingress.metadata?.annotations ?? {}).filter(([key]) => !key.startsWith('kubectl.'))
  const paths = rules.flatMap(({ host = '*', http }) =>
    (http?.paths ?? [{}]).map(({ path = '', pathType = '', backend }) => [
      `${host}${path} (${pathType})`,
      backend ?? 'no backend',
    ]),
  )
  return leafEffects(`${printRef(refOf(ingress))} (${label})`, {
    // The paths are reversed so that the first of two equal paths is kept, because `Object.fromEntries` keeps the last.
    ...Object.fromEntries([...annotations, ...paths.reverse()]),
    spec,
  })
}
