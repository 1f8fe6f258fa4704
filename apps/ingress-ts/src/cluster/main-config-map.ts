// Keeps the main ConfigMap (`--configmap`) in the controller's view after its deletion. The default settings have no
// global authentication or source ranges, so a `kubectl replace --force` would otherwise open every host for a moment.
// Source: ingress-nginx 1.15 store.go, whose handler of ConfigMaps ignores deletions.

import type { Informer } from '@kubewire/informer'
import { type ConfigMap, keyOf, type ObjectCollection, objectKey } from '@kubewire/kube-model'

/**
 * Returns the informer's ConfigMaps. While the one with `key` is deleted, they include its last version. Call this
 * before anything else subscribes to the informer.
 */
export function withLastMainConfigMap(
  { store, changes$ }: Informer<ConfigMap>,
  key: string,
  onDeleted: (configMap: ConfigMap) => void,
): ObjectCollection<ConfigMap> {
  let deleted: ConfigMap | undefined
  changes$.subscribe(({ type, object }) => {
    if (keyOf(object) !== key) return
    deleted = type === 'deleted' ? object : undefined
    if (deleted !== undefined) onDeleted(deleted)
  })
  return {
    get size() {
      return store.size + (deleted === undefined ? 0 : 1)
    },
    get: (name, namespace) => store.get(name, namespace) ?? (objectKey(namespace, name) === key ? deleted : undefined),
    *[Symbol.iterator]() {
      yield* store
      if (deleted !== undefined) yield deleted
    },
  }
}
