// Finds the objects from which an operator generates NetworkPolicies, such as a Kyverno policy with a `generate` rule.
// The generated policies are not in the files, so the connections that they could affect are reported as unknown.

import type { KubeObject } from '@kubewire/kube-model'
import { isAnalysedKind } from '../input/api-versions.ts'
import type { Direction } from './network-policy.ts'

/** An object that generates NetworkPolicies, and the traffic that they could restrict. */
export interface PolicyGenerator {
  readonly object: KubeObject
  /** Undefined if the policies can be in any namespace. */
  readonly namespace: string | undefined
  readonly directions: readonly Direction[]
}

/** Returns the objects whose spec contains a NetworkPolicy template or otherwise generates policies. */
export function policyGenerators(objects: readonly KubeObject[]): readonly PolicyGenerator[] {
  return objects.flatMap((object): readonly PolicyGenerator[] => {
    const { apiVersion = '', kind, metadata, spec } = object as KubeObject & { readonly spec?: unknown }
    // The kinds that Kubewire analyses, such as Deployment or NetworkPolicy, generate no policies.
    // Neither does a CustomResourceDefinition, even if its schema mentions one.
    if (isAnalysedKind(object) || kind === 'CustomResourceDefinition') return []
    // Two kinds generate policies without embedding a NetworkPolicy object, so their whole spec counts as the template:
    // a Capsule Tenant lists only policy specs, and a Kyverno GeneratingPolicy builds policies in CEL.
    const isIndirect =
      (kind === 'Tenant' || kind === 'GeneratingPolicy') && /networkpolicies/i.test(JSON.stringify(spec))
    const templates = isIndirect ? [spec] : templatesIn(spec)
    if (templates.length === 0) return []
    // A template without a `podSelector` clones a policy defined elsewhere, which may restrict egress too.
    const mayRestrictEgress = templates
      .map((template) => JSON.stringify(template))
      .some((text) => /egress/i.test(text) || !text.includes('podSelector'))
    // A Kyverno Policy, unlike a ClusterPolicy, applies only to its own namespace.
    const isNamespaced = kind === 'Policy' && apiVersion.startsWith('kyverno.io/')
    return [
      {
        object,
        namespace: isNamespaced ? (metadata?.namespace ?? 'default') : undefined,
        directions: mayRestrictEgress ? ['ingress', 'egress'] : ['ingress'],
      },
    ]
  })
}

/** Returns the objects nested at any depth of `value` whose kind ends in `NetworkPolicy`, like CiliumNetworkPolicy. */
function templatesIn(value: unknown): readonly unknown[] {
  if (typeof value !== 'object' || value === null) return []
  const { apiVersion, kind } = value as { readonly apiVersion?: unknown; readonly kind?: unknown }
  const isPolicy = apiVersion !== undefined && typeof kind === 'string' && kind.endsWith('NetworkPolicy')
  return isPolicy ? [value] : Object.values(value).flatMap(templatesIn)
}
