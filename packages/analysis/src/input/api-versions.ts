// Determines which kinds are analysed, and detects apiVersions and kinds that an API server would reject.
//
// Source: the Deprecated API Migration Guide of Kubernetes.

import { isOneEditAway, type KubeObject, quoteFound } from '@kubewire/kube-model'
import { gatewayGroup, gatewayKinds } from '@kubewire/kube-model/gateway'
import { builtInApiVersions, groupOf, invertKindTable, isCustomWithBuiltInKind } from '@kubewire/kube-model/internal'

export { builtInApiVersions }

/** The API group of each custom resource kind that is analysed. The map is keyed by kind. */
const customResourceGroups = invertKindTable({
  'multicluster.x-k8s.io': 'ServiceImport',
  [gatewayGroup]: Object.keys(gatewayKinds).join(' '),
  'argoproj.io': 'Rollout',
  'apps.openshift.io': 'DeploymentConfig',
  'apps.kruise.io': 'CloneSet',
})

/** The current apiVersion of the built-in kinds that are not analysed, but whose apiVersion is still checked. */
const unanalysedVersions = invertKindTable({
  'admissionregistration.k8s.io/v1': 'MutatingWebhookConfiguration ValidatingWebhookConfiguration',
  'apiextensions.k8s.io/v1': 'CustomResourceDefinition',
  'apiregistration.k8s.io/v1': 'APIService',
  'autoscaling/v2': 'HorizontalPodAutoscaler',
  'certificates.k8s.io/v1': 'CertificateSigningRequest',
  'coordination.k8s.io/v1': 'Lease',
  'flowcontrol.apiserver.k8s.io/v1': 'FlowSchema PriorityLevelConfiguration',
  'node.k8s.io/v1': 'RuntimeClass',
  'policy/v1': 'PodDisruptionBudget',
  'rbac.authorization.k8s.io/v1': 'ClusterRole ClusterRoleBinding Role RoleBinding',
  'scheduling.k8s.io/v1': 'PriorityClass',
  'storage.k8s.io/v1': 'CSIDriver CSINode CSIStorageCapacity StorageClass VolumeAttachment',
})

/** The current built-in APIs for `helm template --api-versions`, both as `apps/v1` and as `apps/v1/Deployment`. */
export const helmApiVersions: readonly string[] = [
  ...new Set(
    [...builtInApiVersions, ...unanalysedVersions].flatMap(([kind, version]) => [version, `${version}/${kind}`]),
  ),
]

/** Reports whether objects of this group and kind are analysed. A Knative Service, for example, is not. */
export function isAnalysedKind({ apiVersion = '', kind = '' }: KubeObject): boolean {
  const builtIn = builtInApiVersions.get(kind)
  if (builtIn === undefined) return customResourceGroups.get(kind) === groupOf(apiVersion)
  return apiVersion === '' || groupOf(builtIn) === groupOf(apiVersion)
}

/**
 * Returns an error if the object's apiVersion or kind is known to be removed or misspelt. Of custom resources, only the
 * kind names of Gateway API are checked.
 */
export function typeMetaError({
  apiVersion = '',
  kind = '',
}: KubeObject): { readonly path: string; readonly message: string } | undefined {
  const currentApiVersion = builtInApiVersions.get(kind) ?? unanalysedVersions.get(kind)
  // `autoscaling/v1` is still served for HorizontalPodAutoscaler. It is accepted here whatever the kind.
  if (apiVersion === currentApiVersion || apiVersion === '' || apiVersion === 'autoscaling/v1') return undefined
  if (groupOf(apiVersion) === gatewayGroup) return misspeltKindError(kind, Object.keys(gatewayKinds))
  if (!isBuiltInOrMisspeltGroup(apiVersion, kind, currentApiVersion)) return undefined
  if (kind === 'PodSecurityPolicy')
    return { path: 'kind', message: 'PodSecurityPolicy was removed in Kubernetes 1.25: use Pod Security admission' }
  if (currentApiVersion !== undefined)
    return {
      path: 'apiVersion',
      message: `${quoteFound(apiVersion)} ${/alpha|beta/.test(apiVersion) ? 'was removed' : 'does not exist'} for ${kind}: use ${currentApiVersion}`,
    }
  return misspeltKindError(kind, [...builtInApiVersions.keys(), ...unanalysedVersions.keys()])
}

/**
 * Reports whether an object is meant to be of a built-in API, and not a custom resource.
 *
 * @param currentApiVersion - the apiVersion that serves `kind`, if that is a built-in kind
 */
function isBuiltInOrMisspeltGroup(apiVersion: string, kind: string, currentApiVersion: string | undefined): boolean {
  const group = groupOf(apiVersion)
  // A group is taken to be built in if it has no dot, like `apps`, or is the kind's own group. An unknown kind has no
  // group of its own, so `networking.k8s.io` is used, which catches a typo such as `Ingres`.
  const expectedGroup = currentApiVersion === undefined ? 'networking.k8s.io' : groupOf(currentApiVersion)
  const isBuiltIn = !group.includes('.') || group === expectedGroup
  // A built-in kind in another group is either a custom resource, such as a Knative Service, or has a misspelt group,
  // such as `networking.io`.
  const isMisspeltGroup = builtInApiVersions.has(kind) && !isCustomWithBuiltInKind({ apiVersion, kind })
  return isBuiltIn || isMisspeltGroup
}

function misspeltKindError(kind: string, kinds: readonly string[]): ReturnType<typeof typeMetaError> {
  const intended = kinds.find(
    (known) => known.toLowerCase() === kind.normalize('NFKC').trim().toLowerCase() || isOneEditAway(known, kind),
  )
  return intended === undefined || intended === kind
    ? undefined
    : { path: 'kind', message: `there is no kind ${quoteFound(kind)}: use ${intended}` }
}
