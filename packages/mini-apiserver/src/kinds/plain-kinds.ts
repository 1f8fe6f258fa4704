// Defines the kinds that are stored and served with little or no validation or behaviour. They exist so that the
// manifests of a whole cluster load unchanged.

import { pathSegmentProblem, validateNetworkPolicy } from '@kubewire/kube-model/internal/api'
import { type ApiKind, defineKind } from './define-kind.ts'

// RBAC names, such as `system:node`, need not be DNS subdomains. They only have to be valid as a URL path segment.
const rbac = { group: 'rbac.authorization.k8s.io', strategy: { validateName: pathSegmentProblem } } as const

/**
 * The kinds, in the order in which discovery lists them. By default a kind is namespaced, in the core group, and `v1`.
 *
 * - `goTypeName` names the kind's type in the Kubernetes Go API, which determines the fields that its objects can have.
 * - `hasGeneration` makes the server maintain `metadata.generation`.
 * - `deleteReturnsObject` makes a DELETE respond with the object instead of a `Status`.
 */
export const storeOnlyKinds: readonly ApiKind[] = [
  defineKind({
    kind: 'ServiceAccount',
    plural: 'serviceaccounts',
    shortNames: ['sa'],
    goTypeName: 'core.ServiceAccount',
    deleteReturnsObject: true,
  }),
  defineKind({ kind: 'LimitRange', plural: 'limitranges', shortNames: ['limits'], goTypeName: 'core.LimitRange' }),
  defineKind({
    kind: 'ResourceQuota',
    plural: 'resourcequotas',
    shortNames: ['quota'],
    goTypeName: 'core.ResourceQuota',
    hasStatusSubresource: true,
  }),
  defineKind({
    kind: 'PersistentVolumeClaim',
    plural: 'persistentvolumeclaims',
    shortNames: ['pvc'],
    goTypeName: 'core.PersistentVolumeClaim',
    hasStatusSubresource: true,
  }),
  defineKind({ kind: 'PodTemplate', plural: 'podtemplates', goTypeName: 'core.PodTemplate', hasGeneration: true }),
  defineKind({
    kind: 'ReplicationController',
    plural: 'replicationcontrollers',
    shortNames: ['rc'],
    categories: ['all'],
    goTypeName: 'core.ReplicationController',
    hasStatusSubresource: true,
    hasGeneration: true,
  }),
  defineKind({
    group: 'batch',
    kind: 'Job',
    plural: 'jobs',
    categories: ['all'],
    goTypeName: 'batch.Job',
    hasStatusSubresource: true,
    hasGeneration: true,
  }),
  defineKind({
    group: 'batch',
    kind: 'CronJob',
    plural: 'cronjobs',
    shortNames: ['cj'],
    categories: ['all'],
    goTypeName: 'batch.CronJob',
    hasStatusSubresource: true,
    hasGeneration: true,
  }),
  defineKind({
    group: 'autoscaling',
    version: 'v2',
    kind: 'HorizontalPodAutoscaler',
    plural: 'horizontalpodautoscalers',
    shortNames: ['hpa'],
    categories: ['all'],
    goTypeName: 'autoscaling2.HorizontalPodAutoscaler',
    hasStatusSubresource: true,
  }),
  defineKind({
    group: 'networking.k8s.io',
    kind: 'NetworkPolicy',
    plural: 'networkpolicies',
    shortNames: ['netpol'],
    goTypeName: 'networking.NetworkPolicy',
    strategy: { validate: validateNetworkPolicy },
    hasGeneration: true,
  }),
  defineKind({
    group: 'networking.k8s.io',
    kind: 'ServiceCIDR',
    plural: 'servicecidrs',
    isNamespaced: false,
    goTypeName: 'networking.ServiceCIDR',
    hasStatusSubresource: true,
  }),
  defineKind({
    group: 'networking.k8s.io',
    kind: 'IPAddress',
    plural: 'ipaddresses',
    shortNames: ['ip'],
    isNamespaced: false,
    goTypeName: 'networking.IPAddress',
  }),
  defineKind({
    group: 'policy',
    kind: 'PodDisruptionBudget',
    plural: 'poddisruptionbudgets',
    shortNames: ['pdb'],
    goTypeName: 'policy.PodDisruptionBudget',
    hasStatusSubresource: true,
    hasGeneration: true,
  }),
  defineKind({ ...rbac, kind: 'Role', plural: 'roles', goTypeName: 'rbac.Role' }),
  defineKind({ ...rbac, kind: 'RoleBinding', plural: 'rolebindings', goTypeName: 'rbac.RoleBinding' }),
  defineKind({
    ...rbac,
    kind: 'ClusterRole',
    plural: 'clusterroles',
    isNamespaced: false,
    goTypeName: 'rbac.ClusterRole',
  }),
  defineKind({
    ...rbac,
    kind: 'ClusterRoleBinding',
    plural: 'clusterrolebindings',
    isNamespaced: false,
    goTypeName: 'rbac.ClusterRoleBinding',
  }),
  defineKind({
    group: 'storage.k8s.io',
    kind: 'StorageClass',
    plural: 'storageclasses',
    shortNames: ['sc'],
    isNamespaced: false,
    goTypeName: 'storage.StorageClass',
  }),
  defineKind({
    group: 'scheduling.k8s.io',
    kind: 'PriorityClass',
    plural: 'priorityclasses',
    shortNames: ['pc'],
    isNamespaced: false,
    goTypeName: 'scheduling.PriorityClass',
  }),
  defineKind({
    group: 'admissionregistration.k8s.io',
    kind: 'ValidatingWebhookConfiguration',
    plural: 'validatingwebhookconfigurations',
    isNamespaced: false,
    goTypeName: 'admission.ValidatingWebhookConfiguration',
    hasGeneration: true,
  }),
  defineKind({
    group: 'admissionregistration.k8s.io',
    kind: 'MutatingWebhookConfiguration',
    plural: 'mutatingwebhookconfigurations',
    isNamespaced: false,
    goTypeName: 'admission.MutatingWebhookConfiguration',
    hasGeneration: true,
  }),
]
