// The public functions that translate Kubernetes objects into a model of the nginx configuration. They wrap
// `translateCluster`, and also report objects that it would ignore silently, such as an Ingress whose IngressClass is
// missing from the input, or an object without a `kind`.

import { type ClusterSnapshot, deepEqual } from '@kubewire/kube-model'
import { skippedObjectErrors } from '@kubewire/kube-model/internal'
import type { ExtendedOptions } from '../read/model/extended-options.ts'
import type { Model } from '../read/model/model.ts'
import { type Translation, type Translator, translateCluster } from './translate-cluster.ts'
import { unselectedIngressProblems } from './unselected-problems.ts'

/**
 * Translates Ingresses into the model that `renderConfig` takes. The snapshot must also contain their IngressClass,
 * Services, EndpointSlices and Secrets. An invalid Ingress or annotation is reported as a problem, and the other
 * Ingresses are still translated.
 *
 * Use this to inspect or simulate the configuration. To get files that nginx can serve in one call, use
 * `generateNginx`.
 *
 * @param snapshot - the objects, for example from `snapshotOf`
 * @param options - the flags of ingress-nginx, with its defaults; `configMap` names the main ConfigMap as
 * `namespace/name`
 * @returns the model as `value`, the problems, and the accepted and rejected Ingresses
 * @example
 * ```ts
 * import { snapshotOf } from '@kubewire/kube-model'
 * import { printConfig, renderConfig, translateIngresses } from '@kubewire/nginx-gen'
 *
 * const { value: model, problems } = translateIngresses(snapshotOf([]), { watchWithoutClass: true })
 * console.log(printConfig(renderConfig(model)), problems)
 * ```
 */
export function translateIngresses(snapshot: ClusterSnapshot, options: Partial<ExtendedOptions> = {}): Translation {
  const translation = translateCluster(snapshot, options)
  const ignored = [...skippedObjectErrors(snapshot), ...unselectedIngressProblems(snapshot, translation.value.options)]
  return { ...translation, problems: [...translation.problems, ...ignored] }
}

/**
 * Creates a translator for successive snapshots. Each result equals that of `translateIngresses`, but unchanged servers
 * and backends are the same objects as in the previous model, so `createRenderer` can reuse their output.
 */
export function createTranslator(options: Partial<ExtendedOptions> = {}): Translator {
  let previous: Model | undefined
  return {
    translate: (snapshot) => {
      const { value, ...rest } = translateIngresses(snapshot, options)
      previous = {
        ...value,
        servers: reuseUnchanged(value.servers, previous?.servers, ({ host }) => host),
        backends: reuseUnchanged(value.backends, previous?.backends, ({ name }) => name),
      }
      return { ...rest, value: previous }
    },
  }
}

/** Replaces each item with the previous item of the same name, if the two are equal. */
function reuseUnchanged<T>(
  items: readonly T[],
  previousItems: readonly T[] = [],
  nameOf: (item: T) => string,
): readonly T[] {
  const byName = new Map(previousItems.map((item) => [nameOf(item), item]))
  return items.map((item) => {
    const old = byName.get(nameOf(item))
    return old !== undefined && deepEqual(item, old) ? old : item
  })
}
