// Keeps the main ConfigMap (`--configmap`) in the controller's view after its deletion. The default settings have no
// global authentication or source ranges, so a `kubectl replace --force` would otherwise open every host for a moment.
// Source: ingress-nginx 1.15 store.go, whose handler of ConfigMaps ignores deletions.

import type { Informer } from '@kubewire/informer'
import { type ConfigMap, keyOf, type ObjectCollection, objectKey } from '@kubewire/kube-model'

/** The ConfigMaps that these settings name are kept too, because their headers may replace those of a client. */
const headerSettings = ['proxy-set-headers', 'add-headers']

/**
 * Returns the informer's ConfigMaps. They include the last version of a deleted one if it has `mainKey`, or while the
 * `headerSettings` name it. Call this before anything else subscribes to the informer.
 */
export function withLastMainConfigMap(
  { store, changes$ }: Informer<ConfigMap>,
  mainKey: string,
  onDeleted: (configMap: ConfigMap) => void,
): ObjectCollection<ConfigMap> {
  const deleted = new Map<string, ConfigMap>()
  let keptKeys: readonly (string | undefined)[] = [mainKey]
  changes$.subscribe(({ type, object }) => {
    const key = keyOf(object)
    deleted.delete(key)
    if (key === mainKey) {
      keptKeys = [mainKey, ...headerSettings.map((setting) => object.data?.[setting]?.trim())]
      for (const other of deleted.keys()) if (!keptKeys.includes(other)) deleted.delete(other)
    }
    if (type !== 'deleted' || !keptKeys.includes(key)) return
    deleted.set(key, object)
    onDeleted(object)
  })
  return {
    get size() {
      return store.size + deleted.size
    },
    get: (name, namespace) => store.get(name, namespace) ?? deleted.get(objectKey(namespace, name)),
    *[Symbol.iterator]() {
      yield* store
      yield* deleted.values()
    },
  }
}
