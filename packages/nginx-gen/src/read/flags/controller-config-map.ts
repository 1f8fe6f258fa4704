// Finds the ConfigMap that has the ingress controller's settings among a cluster's objects.

import { type ClusterSnapshot, type ConfigMap, keyOf, sortedObjects } from '@kubewire/kube-model'

/**
 * Returns the ConfigMaps whose name or labels suggest the settings of ingress-nginx, or of ingress-ts, Kubewire's
 * reimplementation. The name suffixes exclude a chart's other ConfigMaps, which may have the same labels.
 */
export function controllerConfigMaps({ configMaps }: ClusterSnapshot): readonly ConfigMap[] {
  return sortedObjects(configMaps).filter(({ metadata: { name = '', labels = {} } = {} }) => {
    const isLabelled =
      /ingress-(?:nginx|ts)$/.test(labels['app.kubernetes.io/name'] ?? '') &&
      labels['app.kubernetes.io/component'] === 'controller'
    return (
      /ingress-(?:nginx|ts)(?:-.+)?-controller$|^nginx-configuration$/.test(name) ||
      (isLabelled && !/-(?:tcp|udp|headers|dashboard)$/.test(name))
    )
  })
}

/** Looks up a ConfigMap by `NAMESPACE/NAME`. */
export function configMapNamed({ configMaps }: ClusterSnapshot, key = ''): ConfigMap | undefined {
  const [namespace, name = ''] = key.split('/')
  return configMaps.get(name, namespace)
}

/**
 * Guesses the `NAMESPACE/NAME` of the controller's ConfigMap. One whose name suggests the class is preferred.
 *
 * @param taken - the ConfigMaps that other controllers name
 */
export function findConfigMap(
  snapshot: ClusterSnapshot,
  taken: readonly string[],
  ingressClass = 'nginx',
): string | undefined {
  const keys = controllerConfigMaps(snapshot)
    .map(keyOf)
    .filter((key) => !taken.includes(key))
  const expectedPart = ingressClass === 'nginx' ? '/ingress-nginx-controller' : ingressClass
  return keys.find((key) => key.includes(expectedPart)) ?? keys[0]
}
