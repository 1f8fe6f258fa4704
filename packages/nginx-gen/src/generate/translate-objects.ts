// Translation for programs that gather their own objects: it also names what their input leaves out.

import { type ClusterSnapshot, deepEqual } from '@kubewire/kube-model'
import { skippedObjects } from '@kubewire/kube-model/internal'
import type { ExtendedOptions } from '../read/model/extended-options.ts'
import type { Model } from '../read/model/model.ts'
import { leftOutProblems } from './left-out.ts'
import { type Translation, type Translator, translateCluster } from './translate-cluster.ts'

/**
 * Translates Ingresses into the model that `renderConfig` takes. The snapshot needs their IngressClass, Services,
 * EndpointSlices and Secrets. An invalid Ingress or annotation is a problem, and never affects another Ingress.
 *
 * @param options - the flags of ingress-nginx, with its defaults; `configMap` names the main ConfigMap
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
  const leftOut = [...skippedObjects(snapshot), ...leftOutProblems(snapshot, translation.value.options)]
  return { ...translation, problems: [...translation.problems, ...leftOut] }
}

/**
 * Creates a translator for a stream of snapshots. It says of each snapshot what `translateIngresses` says, and servers
 * and backends that are equal to those of the model before are the same objects.
 */
export function createTranslator(options: Partial<ExtendedOptions> = {}): Translator {
  let before: Model | undefined
  const shared = <T>(now: readonly T[], old: readonly T[] = [], nameOf: (one: T) => string): readonly T[] => {
    const byName = new Map(old.map((one) => [nameOf(one), one]))
    return now.map((one) => (deepEqual(one, byName.get(nameOf(one))) ? (byName.get(nameOf(one)) as T) : one))
  }
  return {
    translate: (snapshot) => {
      const { value, ...rest } = translateIngresses(snapshot, options)
      before = {
        ...value,
        servers: shared(value.servers, before?.servers, ({ host }) => host),
        backends: shared(value.backends, before?.backends, ({ name }) => name),
      }
      return { ...rest, value: before }
    },
  }
}
