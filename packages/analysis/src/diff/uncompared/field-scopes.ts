// Says which labels a selector may use without `diff` simulating it. Selectors have too many formats to parse them
// all, so every word of an object that may have one counts as a possible key.

import { type KubeObject, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import { type GatewayRoute, gatewayKindOf, parentKey } from '@kubewire/kube-model/gateway'
import { printObjectRef } from '../../input/environments.ts'
import { isVendorNetworking } from '../../input/vendor-objects.ts'
import { wordsOf } from '../../policy/selectable-labels.ts'
import { releaseLabels } from './field-tables.ts'
import { type FieldScope, isWorkloadKind } from './fields-to-review.ts'
import { comparableContentOf } from './not-modelled.ts'

/** The scope in which every label counts, and no field is judged. */
export const anyLabelScope: FieldScope = { isSimulated: false, maySelectBy: () => true }

/** The scope of a file that no environment reads, and whose selectors are therefore unknown. */
export const unreadScope: FieldScope = {
  isSimulated: false,
  maySelectBy: (key, { kind }) =>
    isWorkloadKind(kind) ? !releaseLabels.includes(key) : isPlainNamespaceLabel(key, kind),
}

const isPlainNamespaceLabel = (key: string, kind = ''): boolean => kind === 'Namespace' && !key.includes('/')

/** Returns the scope of an object among `objects`, which has those of both sides. */
export function buildFieldScope(objects: readonly KubeObject[], { isSimulated }: { isSimulated: boolean }): FieldScope {
  const wordsOfKinds = (...kinds: readonly string[]): ReadonlySet<string> =>
    wordsOf(objects.filter(({ kind = '' }) => kinds.includes(kind)))
  const vendorObjects = objects.filter(isVendorNetworking)
  const ofVendors = wordsOf(vendorObjects.map(comparableContentOf))
  const ofOtherSelectors = wordsOf(vendorObjects.flatMap(withoutPodSelectors))
  const ofNamespaces = isSimulated ? wordsOfKinds('NetworkPolicy') : wordsOfKinds('NetworkPolicy', 'Gateway')
  const ofPods = isSimulated ? wordsOfKinds() : wordsOfKinds('NetworkPolicy', 'Service')
  const withoutGateway = namespacesWithoutGateway(objects)
  const maySelectBy = (key: string, { kind = '', metadata }: KubeObject): boolean => {
    if (kind === 'ConfigMap' || kind === 'Secret') return false
    if (/^(?:Service|Ingress|NetworkPolicy|\w+Route)$/.test(kind)) return ofOtherSelectors.has(key)
    if (ofVendors.has(key) || (isPlainNamespaceLabel(key, kind) && withoutGateway.has(metadata?.name))) return true
    return kind === 'Namespace' ? ofNamespaces.has(key) : isWorkloadKind(kind) && ofPods.has(key)
  }
  return { isSimulated, maySelectBy }
}

const podSelectorKeys = ['endpointSelector', 'fromEndpoints', 'toEndpoints', 'podSelector', 'workloadSelector']
const istioPodSelectorKeys = [...podSelectorKeys, 'selector', 'subsets', 'sourceLabels']

/** Returns the content of another product's object without its selectors of Pods, if it seems to have another. */
function withoutPodSelectors(object: KubeObject): readonly KubeObject[] {
  const keys = object.apiVersion?.includes('.istio.io/') ? istioPodSelectorKeys : podSelectorKeys
  const text = JSON.stringify(comparableContentOf(object), (key, value) => (keys.includes(key) ? undefined : value))
  return /select|label/i.test(text) ? [JSON.parse(text)] : []
}

/** Returns the namespaces with a route whose Gateway is elsewhere. Its listeners may select them by any label. */
function namespacesWithoutGateway(objects: readonly KubeObject[]): ReadonlySet<string | undefined> {
  const ofGatewayApi = objects.filter(gatewayKindOf)
  const known = new Set(['', ...ofGatewayApi.map(printObjectRef)])
  const refs = ofGatewayApi.flatMap((route: GatewayRoute) => {
    const ref = refOf(withDefaultNamespace(route))
    const { parentRefs } = route.spec ?? {}
    return Array.isArray(parentRefs) && parentRefs.some((parent) => !known.has(parentKey(ref, parent ?? {}))) ? ref : []
  })
  return new Set(refs.map(({ namespace }) => namespace))
}
