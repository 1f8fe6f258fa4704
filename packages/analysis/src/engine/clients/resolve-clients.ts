// Resolves the client that is given to `explain` (`from`), such as `deploy/shop/web`, `node/NAME` or an IP address, to
// Pods or an address. The *input* is the objects that were read from manifests or from a cluster.

import { type LabelSelector, parseIp, quoteFound } from '@kubewire/kube-model'
import { findObjectWithClosestName, printObjectName } from '@kubewire/kube-model/internal'
import { ArgumentError, UnknownNameError } from '../../errors.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { endpointSlicesOf } from '../../input/slices-of.ts'
import { parseConnectionEnd } from '../../layers/connection-end.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import { labelsForPolicies } from '../../policy/selectable-labels.ts'
import { type ExplainContext, missingObjectHop } from '../explain-context.ts'
import type { Hop } from '../hop.ts'
import type { Question } from '../read-question.ts'
import { sampleKeepingKinds } from '../sample.ts'
import { peerAt, peerOf } from './peers.ts'

const kindsByShortName: { readonly [prefix: string]: string } = {
  po: 'Pod',
  deploy: 'Deployment',
  sts: 'StatefulSet',
  ds: 'DaemonSet',
  rs: 'ReplicaSet',
  rc: 'ReplicationController',
  cj: 'CronJob',
}

const fullKinds = [...Object.values(kindsByShortName), 'Job', 'Rollout', 'DeploymentConfig', 'CloneSet']

/**
 * Resolves `from` to clients. For a workload, returns one Pod for each combination of node and labels, but
 * beyond `maxClients` only those that may get another result. Without `from`, the client is an unspecified address outside the cluster. If the Pods may exist outside
 * the input, it returns a hop with the verdict `unknown` instead.
 *
 * @throws ArgumentError if the name is malformed, ambiguous or not in the input
 */
export function resolveClients(
  context: ExplainContext,
  { from = '', namespace: defaultNamespace, credentials }: Question,
  maxClients = 20,
): readonly FlowEnd[] | Hop {
  if (from === '') return [{ kind: 'address' }]
  // `KIND/[NAMESPACE/]NAME`, where the kind may be written as in kubectl.
  const [, prefix = '', explicitNamespace, name = ''] = /^(\w+)\/(?:([^/]+)\/)?([^/:]+)$/.exec(from) ?? []
  const kind = podKindOf(prefix)
  if (kind === undefined) {
    if (prefix !== 'node' && parseIp(from) === undefined)
      throw new ArgumentError(
        `expected --from pod/NAMESPACE/NAME, deploy/NAMESPACE/NAME or an address, found ${quoteFound(from)}`,
      )
    return [clientAt(context, from, credentials)]
  }
  const podsWithName = context.pods.all.filter((pod) => isNamed(pod, kind, name))
  const namespace = explicitNamespace ?? impliedNamespace(podsWithName, defaultNamespace || 'default', { prefix, name })
  const inNamespace = podsWithName.filter((pod) => pod.namespace === namespace)
  const pods = bestClients([...inNamespace, ...livePodsOf(context, namespace, inNamespace)])
  if (pods.length > 0) return distinctClients(context, pods, maxClients)
  const writtenName = explicitNamespace === undefined ? name : `${namespace}/${name}`
  return missingClientHop(context, { kind, namespace, name }, writtenName)
}

/** Returns the kind of Pod or workload that a prefix such as `deploy`, `deployment` or `deployments` stands for. */
function podKindOf(prefix: string): string | undefined {
  if (Object.hasOwn(kindsByShortName, prefix)) return kindsByShortName[prefix]
  return fullKinds.find((kind) => [kind.toLowerCase(), `${kind.toLowerCase()}s`].includes(prefix.toLowerCase()))
}

/** Resolves `node/NAME` or an IP address to a client. */
function clientAt(context: ExplainContext, from: string, credentials: Question['credentials']): FlowEnd {
  const { ip } = parseConnectionEnd(from, context.snapshot)
  const peer = peerAt(context, ip)
  // `unseen` means that a Pod outside the input might have this address. If credentials are given, treat it as an
  // external visitor instead.
  return peer.kind === 'unseen' && credentials ? { kind: 'address', ip } : peer
}

/**
 * Returns the namespace of a client that was written as `PREFIX/NAME`: the default one if it has a Pod of
 * `podsWithName`, or else the only one that has. If `podsWithName` is empty, returns the default one.
 *
 * @throws ArgumentError if several other namespaces have such a Pod
 */
function impliedNamespace(
  podsWithName: readonly KnownPod[],
  defaultNamespace: string,
  { prefix, name }: { readonly prefix: string; readonly name: string },
): string {
  const namespaces = [...new Set(podsWithName.map((pod) => pod.namespace))]
  if (namespaces.includes(defaultNamespace)) return defaultNamespace
  if (namespaces.length <= 1) return namespaces[0] ?? defaultNamespace
  throw new UnknownNameError(
    `${prefix}/${name} is in the namespaces ${namespaces.join(', ')}; write ${prefix}/NAMESPACE/${name}`,
  )
}

/** Returns one client for each combination of node and labels. Adds a note if it omits any. */
function distinctClients(context: ExplainContext, pods: readonly KnownPod[], maxClients: number): readonly FlowEnd[] {
  const distinct = new Map(pods.map((pod) => [JSON.stringify([pod.nodeName, pod.labels]), pod]))
  // Policies go by labels, and a `Local` traffic policy by whether the node has an endpoint.
  const localServices = [...context.snapshot.services].filter(({ spec }) => spec?.internalTrafficPolicy === 'Local')
  const nodeSets = localServices.map(
    (service) =>
      new Set(
        endpointSlicesOf(context.snapshot, service).flatMap(({ endpoints = [] }) =>
          endpoints.map(({ nodeName }) => nodeName),
        ),
      ),
  )
  const followed = sampleKeepingKinds([...distinct.values()], maxClients, ({ labels, nodeName }) => [
    labelsForPolicies(context.input, labels),
    nodeSets.map((nodes) => nodes.has(nodeName)),
  ])
  if (followed.length < distinct.size)
    context.notes.add(`only ${followed.length} of ${distinct.size} client Pods are followed; the others are like them`)
  return followed.map(peerOf)
}

/**
 * Returns the `unknown` hop for a client that may exist outside the input.
 *
 * @param writtenName - `[NAMESPACE/]NAME` as the user wrote it.
 * @throws ArgumentError if the client cannot exist outside the input
 */
function missingClientHop(
  context: ExplainContext,
  client: { kind: string; namespace: string; name: string },
  writtenName: string,
): Hop {
  const { kind, namespace, name } = client
  // The client may exist outside the input, because RBAC hides Pods or some files were not rendered.
  const mayExistOutsideInput = context.input.isCluster
    ? !context.inputHasAll('Pod', namespace)
    : !context.inputHasAll('Pod') && context.input.skipped?.some(({ reason }) => reason !== 'not-manifest')
  const all = [...new Set(context.pods.all.map(({ object }) => object))]
  const ofKind = all.filter((object) => object.kind === kind)
  const closest = findObjectWithClosestName(ofKind, name, namespace) ?? findObjectWithClosestName(all, name, namespace)
  const hint = closest && `; did you mean ${printObjectName(closest)}?`
  if (mayExistOutsideInput)
    // Forcing `inputHasAll` to false makes `missingObjectHop`
    // return the verdict `unknown` with its own suggested fix, so the empty `fix` is not used.
    return missingObjectHop({ ...context, inputHasAll: () => false }, 'client', client, { fix: '' }, hint)
  const existing = ofKind.slice(0, 5).map(printObjectName).join(', ') || `no ${kind}`
  throw new UnknownNameError(`${kind} ${writtenName} is not in the input${hint ?? `; there is ${existing}`}`)
}

/** In a live cluster, returns the Pods that the selector of the first workload in `matches` selects. */
function livePodsOf(context: ExplainContext, namespace: string, matches: readonly KnownPod[]): readonly KnownPod[] {
  if (!context.input.isCluster) return []
  const workload = matches.find(({ ref }) => ref.kind !== 'Pod')?.object
  const selector = (workload as { spec?: { selector?: LabelSelector } } | undefined)?.spec?.selector
  if (!selector?.matchLabels && !selector?.matchExpressions) return []
  return context.pods.select(namespace, selector).filter(({ ref }) => ref.kind === 'Pod')
}

/** Prefers ready Pods, then Pods with an address, then any, including Pod templates. */
function bestClients(candidates: readonly KnownPod[]): readonly KnownPod[] {
  const ready = candidates.filter(({ isReady }) => isReady)
  if (ready.length > 0) return ready
  const withAddress = candidates.filter(({ addresses }) => addresses.length > 0)
  return withAddress.length > 0 ? withAddress : candidates
}

function isNamed({ ref, name: podName, object, labels }: KnownPod, kind: string, name: string): boolean {
  if (kind === 'Pod') return podName === name || ref.name === name
  const owners = [ref, ...(object.metadata?.ownerReferences ?? [])]
  // A Deployment's Pods are owned by a ReplicaSet named `DEPLOYMENT-HASH`.
  const isOfDeployment =
    kind === 'Deployment' && owners.some((owner) => owner.name === `${name}-${labels['pod-template-hash']}`)
  return isOfDeployment || owners.some((owner) => owner.kind === kind && owner.name === name)
}
