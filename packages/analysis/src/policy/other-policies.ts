// Recognizes policies other than the standard NetworkPolicy: those of Cilium, Calico, Antrea and Istio, and the admin
// network policies. Their rules are not evaluated. This file only determines whether one could apply to a Pod and could
// overrule NetworkPolicy, so that the caller can report the result for a connection as unknown.

import type { KubeObject, LabelSelector } from '@kubewire/kube-model'
import type { KnownPod } from '../input/known-pods.ts'
import { type Direction, matchNamespace, type PolicyEnvironment, selectsLabels } from './network-policy.ts'

/**
 * The recognized kinds, with the group and plural needed to list them. In the table, `*` marks a cluster-scoped kind.
 */
export const otherPolicyKinds: readonly { group: string; kind: string; plural: string; isNamespaced: boolean }[] =
  Object.entries({
    'cilium.io': 'CiliumNetworkPolicy *CiliumClusterwideNetworkPolicy',
    'crd.projectcalico.org': 'NetworkPolicy *GlobalNetworkPolicy',
    'projectcalico.org': 'NetworkPolicy *GlobalNetworkPolicy',
    'policy.networking.k8s.io': '*AdminNetworkPolicy *BaselineAdminNetworkPolicy *ClusterNetworkPolicy',
    'crd.antrea.io': 'NetworkPolicy *ClusterNetworkPolicy',
    'security.istio.io': 'AuthorizationPolicy',
  }).flatMap(([group, kinds]) =>
    kinds.split(' ').map((entry) => {
      const kind = entry.replace('*', '')
      return { group, kind, plural: kind.toLowerCase().replace(/y$/, 'ies'), isNamespaced: !entry.startsWith('*') }
    }),
  )

const otherPolicyKindOf = ({ apiVersion = '', kind }: KubeObject): (typeof otherPolicyKinds)[number] | undefined =>
  kind?.endsWith('Policy')
    ? otherPolicyKinds.find((one) => one.kind === kind && apiVersion.startsWith(`${one.group}/`))
    : undefined

/** Reports whether an object is of one of the `otherPolicyKinds`. */
export function isOtherPolicy(object: KubeObject): boolean {
  return otherPolicyKindOf(object) !== undefined
}

/** The spec fields of all these kinds, merged into one type. Each kind has only some of them. */
interface OtherSpec {
  readonly endpointSelector?: LabelSelector
  readonly nodeSelector?: unknown
  readonly selector?: string | LabelSelector
  readonly types?: readonly string[]
  readonly subject?: {
    readonly namespaces?: LabelSelector
    readonly pods?: { readonly namespaceSelector?: LabelSelector; readonly podSelector?: LabelSelector }
  }
  readonly [field: string]: unknown
}

/** Reports whether a policy could affect this Pod and direction. Returns false only if it certainly cannot. */
export function otherPolicyMayApply(
  policy: KubeObject,
  pod: KnownPod,
  direction: Direction,
  environment: PolicyEnvironment,
): boolean {
  const { group = '', isNamespaced } = otherPolicyKindOf(policy) ?? {}
  const { namespace } = policy.metadata ?? {}
  // Istio applies a policy in its root namespace to the whole mesh.
  const isMeshWide = group === 'security.istio.io' && namespace === 'istio-system'
  if (isNamespaced && namespace !== pod.namespace && !isMeshWide) return false
  // A Cilium policy may have a list `specs` as well as, or instead of, `spec`.
  const { spec, specs } = policy as { readonly spec?: OtherSpec; readonly specs?: readonly OtherSpec[] }
  try {
    const allSpecs = [spec ?? [], specs ?? []].flat()
    return allSpecs.some((one) => specApplies(group, one, pod, direction, environment))
  } catch {
    // These objects are not validated against a schema. Assume that a malformed one applies.
    return true
  }
}

/**
 * Reports whether a policy of this kind can allow traffic that NetworkPolicy denies. An Istio AuthorizationPolicy sees
 * only traffic that the network has let through, and a BaselineAdminNetworkPolicy yields to every NetworkPolicy that
 * selects the Pod. `kind` may be followed by `.GROUP`.
 */
export function mayOverruleNetworkPolicy(kind: string): boolean {
  return !/^(?:AuthorizationPolicy|BaselineAdminNetworkPolicy)\b/.test(kind)
}

function specApplies(
  group: string,
  spec: OtherSpec,
  pod: KnownPod,
  direction: Direction,
  environment: PolicyEnvironment,
): boolean {
  if (group === 'security.istio.io')
    return direction === 'ingress' && selectsLabels(spec.selector as LabelSelector, pod.labels)
  if (group === 'cilium.io') return ciliumSpecApplies(spec, pod, direction)
  if (group.endsWith('projectcalico.org')) return calicoSpecApplies(spec, pod, direction)
  // The remaining kinds are the admin network policies and Antrea's. Without a `subject`, every Pod may be selected.
  const { namespaces, pods } = spec.subject ?? {}
  // `matchNamespace` may be unable to decide, so only `false` rules the Pod out.
  const namespaceSelector = namespaces ?? pods?.namespaceSelector ?? {}
  return (
    hasRules(spec, direction) &&
    matchNamespace(namespaceSelector, pod.namespace, environment) !== false &&
    selectsLabels(pods?.podSelector, pod.labels)
  )
}

/** Reports whether a spec has rules for a direction. Cilium keeps its deny rules in `ingressDeny` and `egressDeny`. */
function hasRules(spec: OtherSpec, direction: Direction): boolean {
  return spec[direction] !== undefined || spec[`${direction}Deny`] !== undefined
}

function calicoSpecApplies(spec: OtherSpec, pod: KnownPod, direction: Direction): boolean {
  // Without `types`, Calico restricts the directions that have rules, or ingress if neither has any.
  const defaultTypes = ['ingress', 'egress'].filter((type) => spec[type] !== undefined)
  if (!spec['egress']) defaultTypes.push('ingress')
  const { types = defaultTypes } = spec
  return calicoSelectorMayMatch(spec.selector, pod) && types.some((type) => type.toLowerCase() === direction)
}

/** Only `key == 'value'` terms joined by `&&` are understood. Any other Calico selector may match. */
function calicoSelectorMayMatch(selector: OtherSpec['selector'], pod: KnownPod): boolean {
  if (typeof selector !== 'string' || /[|!(]/.test(selector)) return true
  for (const term of selector.split('&&')) {
    const [, key = '', value] = /^\s*([\w./-]+)\s*==\s*['"]([^'"]*)['"]\s*$/.exec(term) ?? []
    // Calico derives the `projectcalico.org/` labels itself, so the Pod does not carry them.
    if (value === undefined || key.includes('projectcalico.org/')) continue
    if (pod.labels[key] !== value) return false
  }
  return true
}

function ciliumSpecApplies(spec: OtherSpec, pod: KnownPod, direction: Direction): boolean {
  // A policy with a `nodeSelector` applies to the host network.
  if (spec.nodeSelector !== undefined) return pod.spec.hostNetwork === true
  const isDefaultDeny = (spec['enableDefaultDeny'] as OtherSpec | undefined)?.[direction] === true
  if (!hasRules(spec, direction) && !isDefaultDeny) return false
  const labels = { ...pod.labels, 'io.kubernetes.pod.namespace': pod.namespace }
  return selectsLabels(ciliumSelector(spec.endpointSelector ?? {}), labels)
}

/**
 * Converts a Cilium endpoint selector to a plain label selector. Drops requirements on labels that Cilium derives and
 * the Pod does not carry.
 */
function ciliumSelector({ matchLabels = {}, matchExpressions = [] }: LabelSelector): LabelSelector {
  const labels = Object.entries(matchLabels).map(([key, value]) => ({ key, operator: 'In', values: [value] }))
  return {
    matchExpressions: [...labels, ...matchExpressions]
      .map((one) => ({ ...one, key: one.key.replace(/^(?:k8s|any):/, '') }))
      .filter(({ key }) => !key.startsWith('io.cilium.') && !key.includes(':')),
  }
}
