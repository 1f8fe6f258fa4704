// Creates the Namespaces that manifests use but do not declare, for `assumeObjects`. The DNS server answers only for
// namespaces that exist.

import type { KubeObject } from '../objects/meta.ts'

/** Returns a Namespace object for each undeclared namespace, sorted by name. */
export function assumeNamespaces(objects: readonly KubeObject[]): readonly KubeObject[] {
  const declared = new Set<string | undefined>()
  const used = new Set<string>()
  for (const { kind, metadata } of objects) {
    if (kind === 'Namespace') declared.add(metadata?.name)
    if (metadata?.namespace !== undefined) used.add(metadata.namespace)
  }
  return [...used]
    .filter((name) => !declared.has(name))
    .sort()
    .map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }))
}
