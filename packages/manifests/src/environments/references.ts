// Finds out whether an object refers to another, by name or by selector. It goes by the names of fields, so that it
// also covers custom resources. A wrong guess only changes what `kubewire init` proposes.

import { valuesAt } from '@kubewire/analysis/internal'
import {
  type KubeObject,
  type LabelSelector,
  type Labels,
  matchesSelector,
  refOf,
  selectorOf,
  serviceNameLabel,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import { isMapping } from '../schema.ts'

/** Describes the objects that a field refers to. A part that is undefined matches every object. */
export interface Reference {
  readonly kind?: string | undefined
  readonly namespace?: string | undefined
  readonly name?: string | undefined
  /** Selects Namespaces if that is the `kind`, and otherwise Pods. */
  readonly selector?: unknown
}

/** The fields whose value is a name, or a mapping with one, and the kind that they refer to by default. */
const kindsByField: { readonly [field: string]: string } = {
  backendRef: 'Service',
  backendRefs: 'Service',
  service: 'Service',
  services: 'Service',
  serviceName: 'Service',
  serviceRef: 'Service',
  parentRefs: 'Gateway',
  parentRef: 'Gateway',
  gatewayClassName: 'GatewayClass',
  ingressClassName: 'IngressClass',
  'kubernetes.io/ingress.class': 'IngressClass',
  certificateRefs: 'Secret',
  secretName: 'Secret',
  secretRef: 'Secret',
  secretKeyRef: 'Secret',
  configMap: 'ConfigMap',
  configMapRef: 'ConfigMap',
  configMapKeyRef: 'ConfigMap',
  claimName: 'PersistentVolumeClaim',
  serviceAccountName: 'ServiceAccount',
  middlewares: 'Middleware',
}

const clusterScopedKinds: readonly string[] = ['Namespace', 'IngressClass', 'GatewayClass']

export function referencesOf(object: KubeObject): readonly Reference[] {
  const { kind, namespace } = refOf(withDefaultNamespace(object))
  // A schema has fields with the same names, but no values.
  if (kind === 'CustomResourceDefinition') return []
  const references = [
    ...(namespace ? [{ kind: 'Namespace', name: namespace }] : []),
    ...namedIn(object, '', namespace),
    ...selectedBy(object, namespace),
  ]
  return references.map((one) => (clusterScopedKinds.includes(one.kind ?? '') ? { ...one, namespace: undefined } : one))
}

function namedIn(value: unknown, field: string, namespace: string | undefined): readonly Reference[] {
  if (Array.isArray(value)) return value.flatMap((item) => namedIn(item, field, namespace))
  const defaultKind = Object.hasOwn(kindsByField, field) ? kindsByField[field] : undefined
  if (typeof value === 'string')
    return defaultKind ? [{ kind: defaultKind, namespace, name: value }] : namedInText(value, field, namespace)
  if (!isMapping(value)) return []
  const text = (key: string): string | undefined => (typeof value[key] === 'string' ? value[key] : undefined)
  const [kind, name] = [(field !== '' && text('kind')) || defaultKind, text('name')]
  const own = kind && name ? [{ kind, name, namespace: text('namespace') ?? namespace }] : []
  return [...own, ...Object.entries(value).flatMap(([key, inner]) => namedIn(inner, key, namespace))]
}

/** Finds the objects that a variable, an argument, a setting or an annotation names. */
function namedInText(text: string, field: string, namespace: string | undefined): readonly Reference[] {
  if (field === 'image' || field === 'apiVersion') return []
  // A host name is followed by a port or by `.svc`, or is in a URL. That of a variable may stand alone.
  const hosts = [...text.matchAll(/(?<=\/\/|@)[\w.-]+|(?<![\w.-])[\w.-]+(?=:\d|\.svc\b)/g)].map(([host]) => host)
  const isWholeName = field === 'value' || /host|default-backend$/i.test(field)
  const services = [...hosts, ...(isWholeName ? [text] : [])].map((host) => {
    const [name, hostNamespace = namespace] = host.split('.')
    return { kind: 'Service', namespace: hostNamespace, name }
  })
  // Such as `--configmap=NAMESPACE/NAME`, or the annotation `auth-secret`.
  const [, keyNamespace, name] = /(?:^|=)([a-z][\w-]*|\$\(POD_NAMESPACE\))\/([\w.-]+)$/.exec(text) ?? []
  const byKey = name ? [{ namespace: keyNamespace?.startsWith('$') ? namespace : keyNamespace, name }] : []
  return [...services, ...byKey, ...(field.endsWith('-secret') ? [{ kind: 'Secret', namespace, name: text }] : [])]
}

function selectedBy(object: KubeObject, namespace: string | undefined): readonly Reference[] {
  const at = (path: string): readonly unknown[] => valuesAt(object, path)
  const textAt = (value: unknown, key: string): string | undefined => valuesAt(value, key).map(String)[0]
  switch (object.kind) {
    case 'Service':
      return at('spec.selector').flatMap((matchLabels) =>
        isMapping(matchLabels) && Object.keys(matchLabels).length > 0 ? { namespace, selector: { matchLabels } } : [],
      )
    case 'Endpoints':
    case 'EndpointSlice':
      return [
        { kind: 'Service', namespace, name: object.metadata?.labels?.[serviceNameLabel] ?? object.metadata?.name },
      ]
    case 'NetworkPolicy':
      return [
        { namespace, selector: at('spec.podSelector')[0] ?? {} },
        ...[...at('spec.ingress.from'), ...at('spec.egress.to')].flatMap((peer) => selectedByPeer(peer, namespace)),
      ]
    case 'Gateway':
      return at('spec.listeners.allowedRoutes.namespaces.selector').map((selector) => ({ kind: 'Namespace', selector }))
    case 'ReferenceGrant':
      return [
        ...at('spec.from').map((from) => ({ kind: textAt(from, 'kind'), namespace: textAt(from, 'namespace') })),
        ...at('spec.to').map((to) => ({ kind: textAt(to, 'kind'), namespace, name: textAt(to, 'name') })),
      ]
    default:
      // The policies of Cilium and Istio, and PodDisruptionBudgets. A workload selects its own Pods.
      return [
        ...at('spec.endpointSelector'),
        ...at('spec.selector').filter((one) => isMapping(one) && 'matchLabels' in one && !podLabelsOf(object)),
      ].map((selector) => ({ namespace, selector }))
  }
}

function selectedByPeer(peer: unknown, namespace: string | undefined): readonly Reference[] {
  const [[podSelector], [namespaceSelector]] = [valuesAt(peer, 'podSelector'), valuesAt(peer, 'namespaceSelector')]
  if (namespaceSelector === undefined) return podSelector === undefined ? [] : [{ namespace, selector: podSelector }]
  const [labels] = valuesAt(namespaceSelector, 'matchLabels')
  const name = isMapping(labels) && typeof labels[nameLabel] === 'string' ? labels[nameLabel] : undefined
  const pods = podSelector === undefined && name === undefined ? [] : [{ namespace: name, selector: podSelector ?? {} }]
  return [{ kind: 'Namespace', selector: namespaceSelector }, ...pods]
}

const nameLabel = 'kubernetes.io/metadata.name'

function podLabelsOf(object: KubeObject): Labels | undefined {
  const template = podTemplateOf(object)
  return template && (template.metadata?.labels ?? {})
}

export function isReferredTo(object: KubeObject, { kind, namespace, name, selector }: Reference): boolean {
  const { name: ownName = '', namespace: ownNamespace } = object.metadata ?? {}
  if (kind !== undefined && kind !== object.kind) return false
  if ((name ?? ownName) !== ownName || (namespace !== undefined && namespace !== (ownNamespace || 'default')))
    return false
  if (!isMapping(selector)) return selector === undefined
  const labels = kind === 'Namespace' ? { ...object.metadata?.labels, [nameLabel]: ownName } : podLabelsOf(object)
  const requirements = selectorOf(selector as LabelSelector)
  return labels !== undefined && requirements !== undefined && matchesSelector(requirements, labels)
}
