// Lists the objects of a running cluster (`--context`, `--kubeconfig`), as far as the user's permissions allow. `-n`
// restricts the list requests, because a user may have access to only one namespace. `-l` is applied later, in
// select-input.ts, because selected objects refer to objects without the labels.

import { clusterInput, type Input } from '@kubewire/analysis'
import { createAuthSecretFilter, isAnalysedKind, missingSecrets, type SecretName } from '@kubewire/analysis/internal'
import { connectCluster } from '@kubewire/daemon-kit'
import { apiClientOptions } from '@kubewire/daemon-kit/internal'
import { type Cluster, type Resource, resourcePath, WatchError } from '@kubewire/informer'
import { readKubeconfig } from '@kubewire/informer/kubeconfig'
import {
  ConfigMaps,
  EndpointSlices,
  IngressClasses,
  Ingresses,
  Namespaces,
  Nodes,
  Pods,
  Secrets,
  Services,
} from '@kubewire/informer/resources'
import type { KubeObject } from '@kubewire/kube-model'
import { withDefaultNamespace } from '@kubewire/kube-model'
import { gatewayKindOf } from '@kubewire/kube-model/gateway'
import { dnsLabelProblem } from '@kubewire/kube-model/internal'
import { ClusterError } from '../exit-code.ts'
import type { Output } from '../output/output.ts'
import { version } from '../version.ts'
import type { ClusterFlagValues } from './cluster-flags.ts'
import { discoverThirdPartyKinds, listGatewayApi } from './list-custom-kinds.ts'
import { type ClusterReadContext, listWherePermitted, qualifiedKindName, thirdPartyKinds } from './list-kind.ts'

/** Options that extend what is read. */
export interface ReadClusterOptions {
  /** Objects that are about to be applied. The Secrets that they reference are read too, and who set each field. */
  readonly objectsToApply?: readonly KubeObject[]
  /**
   * The namespaces to list one by one if a cluster-wide list is forbidden. The namespace of the kubeconfig context is
   * always tried too.
   */
  readonly fallbackNamespaces?: readonly string[]
  /** Whether to also list Deployments, StatefulSets and DaemonSets. */
  readonly readsWorkloads?: boolean
}

const namespacedResource = (group: string, kind: string, plural: string): Resource<KubeObject> => ({
  group,
  version: 'v1',
  kind,
  plural,
  isNamespaced: true,
})

/** The built-in kinds that are always listed. */
const baseKinds: readonly Resource<KubeObject>[] = [
  Namespaces,
  Nodes,
  Services,
  EndpointSlices,
  Pods,
  ConfigMaps,
  IngressClasses,
  Ingresses,
  Secrets,
  namespacedResource('networking.k8s.io', 'NetworkPolicy', 'networkpolicies'),
]

const workloadKinds = ['Deployment', 'StatefulSet', 'DaemonSet'].map((kind) =>
  namespacedResource('apps', kind, `${kind.toLowerCase()}s`),
)

/**
 * Lists the kinds that kubewire analyses. A forbidden list is not an error: the user gets a note, and the result's
 * `partial` maps that kind to the namespaces in which it could be listed. If Gateway API discovery is forbidden, every
 * Gateway API kind counts as listed in no namespace.
 *
 * @throws ClusterError when the cluster is not configured or does not respond
 */
export async function readClusterInput(
  values: ClusterFlagValues,
  output: Output,
  options: ReadClusterOptions = {},
): Promise<Input> {
  const { objectsToApply = [], fallbackNamespaces = [], readsWorkloads = false } = options
  let cluster: Cluster | undefined
  try {
    const contextOption = values.context === '' ? {} : { context: values.context }
    cluster = await connectCluster({
      ...apiClientOptions('kubewire', version, { warn: (text) => output.writeStderr(`${text}\n`) }),
      ...(values.kubeconfig === '' ? {} : { kubeconfig: values.kubeconfig }),
      ...contextOption,
    })
    // Inside a Pod there is no kubeconfig, so a failure to read it is not an error.
    const kubeconfig = await readKubeconfig({ path: values.kubeconfig, ...contextOption }).catch(() => undefined)
    const namespace = kubeconfig?.namespace ?? 'default'
    const readContext: ClusterReadContext = {
      cluster,
      values,
      output,
      fallbackNamespaces: [...new Set([namespace, ...fallbackNamespaces])].filter((name) => !dnsLabelProblem(name)),
      kindsWithManagers: new Set(objectsToApply.map(({ kind }) => kind)),
      listedNamespacesByKind: {},
    }
    const objects: KubeObject[] = []
    const builtIn = [...baseKinds, ...(readsWorkloads ? workloadKinds : [])]
    for (const resource of [...builtIn, ...(await discoverThirdPartyKinds(cluster))])
      for (const object of await listWherePermitted(readContext, resource)) objects.push(object)
    for (const object of await listGatewayApi(readContext)) objects.push(object)
    // Only Secrets of type kubernetes.io/tls were listed. Fetch any other referenced Secret by name. A Secret that is
    // about to be applied is left out of `referrers`, so it does not keep the cluster's current version from being
    // fetched.
    const referrers = [...objects, ...objectsToApply.filter((one) => isAnalysedKind(one) && one.kind !== 'Secret')]
    const authSecrets = objectsToApply
      .filter(({ kind }) => kind === 'Secret')
      .filter(createAuthSecretFilter([...objects, ...objectsToApply]))
      .map(({ metadata }) => ({ namespace: metadata?.namespace || 'default', name: metadata?.name ?? '' }))
    const names = new Map(
      [...missingSecrets(referrers), ...authSecrets].map((one) => [`${one.namespace}/${one.name}`, one]),
    )
    for (const name of names.values()) objects.push(...(await getSecret(cluster, name, output)))
    return {
      ...clusterInput(objects),
      namespace,
      // Lets a caller tell an object that does not exist from one that was merely not listed.
      wasAskedFor: (object) => wasListed(object, [...builtIn, ...thirdPartyKinds], readContext),
      ...(Object.keys(readContext.listedNamespacesByKind).length > 0
        ? { partial: readContext.listedNamespacesByKind }
        : {}),
    }
  } catch (error) {
    if (error instanceof WatchError) throw new ClusterError(error.message, { cause: error })
    throw error
  } finally {
    await cluster?.close()
  }
}

/** Reports whether the list requests covered the object's kind and namespace. */
function wasListed(
  object: KubeObject,
  kinds: readonly Pick<Resource<KubeObject>, 'group' | 'kind'>[],
  { listedNamespacesByKind }: ClusterReadContext,
): boolean {
  const { apiVersion = '', kind = '', metadata } = withDefaultNamespace(object)
  // `apps/v1` gives `apps`, and `v1` gives the empty core group.
  const group = apiVersion.replace(/\/?[^/]*$/, '')
  const isKindListed =
    gatewayKindOf(object) !== undefined || kinds.some((resource) => resource.kind === kind && resource.group === group)
  if (!isKindListed) return false
  const listedNamespaces = listedNamespacesByKind[qualifiedKindName(group, kind)]
  return listedNamespaces === undefined || listedNamespaces.includes(metadata?.namespace ?? '')
}

/** Returns the Secret as a list of one, or an empty list if it does not exist or the user may not read it. */
async function getSecret(cluster: Cluster, secret: SecretName, output: Output): Promise<readonly KubeObject[]> {
  const key = `${secret.namespace}/${secret.name}`
  output.showProgress?.(`reading Secret ${key}`)
  try {
    return [await cluster.request<KubeObject>({ method: 'GET', path: resourcePath(Secrets, secret) })]
  } catch (error) {
    const code = error instanceof WatchError ? error.status?.code : undefined
    if (code === 403)
      output.writeStderr(`no permission to get Secret ${key}; it is treated as missing, though it may exist\n`)
    else if (code !== 404) throw error
    return []
  }
}
