// Detects unknown fields in a NetworkPolicy. A rule without `from`, `to` or `ports` matches every peer or port, so
// ignoring a misspelt field would make the rule seem to allow more than intended.

import type { KubeObject } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'

/** The known fields of a value. `true` accepts any value. A list is described by the shape of its items. */
type Shape = true | { readonly [field: string]: Shape }

const selector: Shape = { matchLabels: true, matchExpressions: { key: true, operator: true, values: true } }
const peer: Shape = { podSelector: selector, namespaceSelector: selector, ipBlock: { cidr: true, except: true } }
const ports: Shape = { protocol: true, port: true, endPort: true }
const networkPolicyShape: Shape = {
  apiVersion: true,
  kind: true,
  metadata: true,
  status: true,
  spec: { podSelector: selector, policyTypes: true, ingress: { from: peer, ports }, egress: { to: peer, ports } },
}

/**
 * Returns the path of the first field that networking.k8s.io/v1 NetworkPolicy does not define, such as
 * `spec.ingress[0].form`, or undefined if there is none. The result is cached for each object.
 */
export const findUnknownField: (object: KubeObject) => string | undefined = memoizeByIdentity((object) =>
  unknownPaths(object, networkPolicyShape, '')[0]?.slice(1),
)

/** Returns the paths of all unknown fields, each with a leading dot. */
function unknownPaths(value: unknown, shape: Shape, path: string): readonly string[] {
  if (shape === true || typeof value !== 'object' || value === null) return []
  if (Array.isArray(value)) return value.flatMap((item, index) => unknownPaths(item, shape, `${path}[${index}]`))
  return Object.entries(value).flatMap(([field, part]) => {
    if (part === undefined) return []
    return Object.hasOwn(shape, field)
      ? unknownPaths(part, shape[field] ?? true, `${path}.${field}`)
      : `${path}.${field}`
  })
}
