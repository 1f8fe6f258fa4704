// Defines the kinds that are stored and served with little or no validation or behaviour. They exist so that the
// manifests of a whole cluster load unchanged.

import { pathSegmentProblem, validatePolicyPorts } from '@kubewire/kube-model/internal/api'
import { type ApiKind, defineKind } from './define-kind.ts'

// RBAC names, such as `system:node`, need not be DNS subdomains. They only have to be valid as a URL path segment.
const rbac = { group: 'rbac.authorization.k8s.io', rules: { validateName: pathSegmentProblem } } as const

/**
 * The kinds, in the order in which discovery lists them. By default a kind is namespaced, in the core group, and `v1`.
 *
 * - `type` names the kind's type in the Kubernetes Go API, which determines the fields that its objects can have.
 * - `hasStatus` adds the `status` subresource, and `hasGeneration` makes the server maintain `metadata.generation`.
 * - `deleteReturnsObject` makes a DELETE respond with the object instead of a `Status`.
 */
export const plainKinds: readonly ApiKind[] = [
  defineKind({
    kind: 'ServiceAccount',
    plural: 'serviceaccounts',
    shortNames: ['sa'],
    type: 'core.ServiceAccount',
    deleteReturnsObject: true,
  }),
  defineKind({ kind: 'LimitRange', plural: 'limitranges', shortNames: ['limits'], type: 'core.LimitRange' }),
  defineKind({
    kind: 'ResourceQuota',
    plural: 'resourcequotas',
    shortNames: ['quota'],
    type: 'core.ResourceQuota',
    hasStatus: true,
  }),
  defineKind({
    kind: 'PersistentVolumeClaim',
    plural: 'persistentvolumeclaims',
    shortNames: ['pvc'],
    type: 'core.PersistentVolumeClaim',
    hasStatus: true,
  }),
  defineKind({ kind: 'PodTemplate', plural: 'podtemplates', type: 'core.PodTemplate', hasGeneration: true }),
  defineKind({
    kind: 'ReplicationController',
    plural: 'replicationcontrollers',
    shortNames: ['rc'],
    categories: ['all'],
    type: 'core.ReplicationController',
    hasStatus: true,
    hasGeneration: true,
  }),
  defineKind({
    group: 'batch',
    kind: 'Job',
    plural: 'jobs',
    categories: ['all'],
    type: 'batch.Job',
    hasStatus: true,
    hasGeneration: true,
  }),
  defineKind({
    group: 'batch',
    kind: 'CronJob',
    plural: 'cronjobs',
    shortNames: ['cj'],
    categories: ['all'],
    type: 'batch.CronJob',
    hasStatus: true,
    hasGeneration: true,
  }),
  defineKind({
    group: 'autoscaling',
    version: 'v2',
    kind: 'HorizontalPodAutoscaler',
    plural: 'horizontalpodautoscalers',
    shortNames: ['hpa'],
    categories: ['all'],
    type: 'autoscaling2.HorizontalPodAutoscaler',
    hasStatus: true,
  }),
  defineKind({
    group: 'networking.k8s.io',
    kind: 'NetworkPolicy',
    plural: 'networkpolicies',
    shortNames: ['netpol'],
    type: 'networking.NetworkPolicy',
    rules: { validate: validatePolicyPorts },
    hasGeneration: true,
  }),
  defineKind({
    group: 'networking.k8s.io',
    kind: 'ServiceCIDR',
    plural: 'servicecidrs',
    isNamespaced: false,
    type: 'networking.ServiceCIDR',
    hasStatus: true,
  }),
  defineKind({
    group: 'networking.k8s.io',
    kind: 'IPAddress',
    plural: 'ipaddresses',
    shortNames: ['ip'],
    isNamespaced: false,
    type: 'networking.IPAddress',
  }),
  defineKind({
    group: 'policy',
    kind: 'PodDisruptionBudget',
    plural: 'poddisruptionbudgets',
    shortNames: ['pdb'],
    type: 'policy.PodDisruptionBudget',
    hasStatus: true,
    hasGeneration: true,
  }),
  defineKind({ ...rbac, kind: 'Role', plural: 'roles', type: 'rbac.Role' }),
  defineKind({ ...rbac, kind: 'RoleBinding', plural: 'rolebindings', type: 'rbac.RoleBinding' }),
  defineKind({ ...rbac, kind: 'ClusterRole', plural: 'clusterroles', isNamespaced: false, type: 'rbac.ClusterRole' }),
  defineKind({
    ...rbac,
    kind: 'ClusterRoleBinding',
    plural: 'clusterrolebindings',
    isNamespaced: false,
    type: 'rbac.ClusterRoleBinding',
  }),
  defineKind({
    group: 'storage.k8s.io',
    kind: 'StorageClass',
    plural: 'storageclasses',
    shortNames: ['sc'],
    isNamespaced: false,
    type: 'storage.StorageClass',
  }),
  defineKind({
    group: 'scheduling.k8s.io',
    kind: 'PriorityClass',
    plural: 'priorityclasses',
    shortNames: ['pc'],
    isNamespaced: false,
    type: 'scheduling.PriorityClass',
  }),
  defineKind({
    group: 'admissionregistration.k8s.io',
    kind: 'ValidatingWebhookConfiguration',
    plural: 'validatingwebhookconfigurations',
    isNamespaced: false,
    type: 'admission.ValidatingWebhookConfiguration',
    hasGeneration: true,
  }),
  defineKind({
    group: 'admissionregistration.k8s.io',
    kind: 'MutatingWebhookConfiguration',
    plural: 'mutatingwebhookconfigurations',
    isNamespaced: false,
    type: 'admission.MutatingWebhookConfiguration',
    hasGeneration: true,
  }),
]
