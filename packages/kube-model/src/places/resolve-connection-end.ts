// Expands a kubectl-style name for the source or destination of a connection, as given to `--from`, `--to` or a test
// matcher. For example, `svc/tea` becomes `service/shop/tea`, and `deploy/shop/tea` the name of one of its Pods.
// The caller passes the result to `parseConnectionEnd`, which finds its address in the snapshot (the objects, indexed
// by kind).

import { assumedPods } from '../infer/assume-pods.ts'
import { appliedObjects } from '../infer/input-snapshot.ts'
import { podTemplateOf, workloadKinds } from '../infer/workloads.ts'
import { memoizeByIdentity } from '../memoize.ts'
import { type AnyObject, type KubeObject, keyOf, printRef, refOf } from '../objects/meta.ts'
import type { Pod } from '../objects/pod.ts'
import { type ClusterSnapshot, snapshotOf } from '../snapshot.ts'
import { findObjectWithClosestName, printObjectName } from './closest-named.ts'
import { ConnectionEndError } from './place-error.ts'

/** A name in its full form, such as `pod/shop/tea-0:80`. */
export interface ResolvedConnectionEnd {
  readonly expandedText: string
  /** The input snapshot, plus the Pod that represents a workload if it was not there. */
  readonly snapshot: ClusterSnapshot
  /** Remarks for the user, such as that the Pod's address is assumed. */
  readonly notes: readonly string[]
  /** For a Pod or workload name, all Pods that it refers to. `expandedText` names the first, if there is any. */
  readonly pods?: readonly Pod[]
}

/** A name of the form `KIND/[NAMESPACE/]NAME[:PORT]`, split into its parts. */
interface ParsedName {
  /** The whole name, as the user wrote it. */
  readonly text: string
  /** The kind as the user wrote it, such as `svc`. */
  readonly kindName: string
  /** The kind as the API spells it, such as `Service`. */
  readonly kind: string
  readonly givenNamespace: string | undefined
  /** The namespace to look in first: the given one, or else the preferred one, or else `default`. */
  readonly namespace: string
  readonly name: string
  /** The port with its colon, such as `:80`, or empty. */
  readonly portSuffix: string
}

/** The kinds by their singular, plural and short names in kubectl. */
const kindsByName: ReadonlyMap<string, string> = new Map([
  ...['Service', 'Pod', ...workloadKinds].flatMap((kind): [string, string][] => [
    [kind.toLowerCase(), kind],
    [`${kind.toLowerCase()}s`, kind],
  ]),
  ...Object.entries({
    svc: 'Service',
    po: 'Pod',
    deploy: 'Deployment',
    sts: 'StatefulSet',
    ds: 'DaemonSet',
    rs: 'ReplicaSet',
    rc: 'ReplicationController',
  }),
])

/**
 * Expands a name, and resolves a workload to its Pods. A name without a namespace means the object in
 * `preferredNamespace` (or `default`), or else the only object of that name. Other text, such as an address, is
 * returned unchanged.
 *
 * @throws ConnectionEndError if a name is ambiguous, or a workload is not in the input or has no Pod
 */
export function resolveConnectionEnd(
  text: string,
  input: { readonly objects: readonly AnyObject[]; readonly snapshot: ClusterSnapshot },
  preferredNamespace?: string,
): ResolvedConnectionEnd {
  const { snapshot } = input
  const parsed = parseName(text, preferredNamespace)
  if (parsed === undefined) return { expandedText: text, snapshot, notes: [] }
  if (parsed.kind === 'Service') return resolveService(parsed, snapshot)
  return resolvePodOrWorkload(parsed, appliedObjectsOf(input.objects), snapshot, preferredNamespace)
}

const appliedObjectsOf = memoizeByIdentity((objects: readonly AnyObject[]) => appliedObjects(objects))

const podsAndOwnersOf = memoizeByIdentity((objects: readonly KubeObject[]) => ({
  byRef: new Map(objects.map((object) => [printRef(refOf(object)), object])),
  // The input's Pods, and those that its workloads would create, with placeholder addresses where they have none.
  pods: assumedPods(objects),
}))

/** Returns `undefined` if the text does not name a Service, a Pod or a workload. */
function parseName(text: string, preferredNamespace: string | undefined): ParsedName | undefined {
  const [, kindName = '', givenNamespace, name = '', portSuffix = ''] =
    /^(\w+)\/(?:([^/]+)\/)?([^/:]+)(:.*)?$/.exec(text) ?? []
  const kind = kindsByName.get(kindName.toLowerCase())
  if (kind === undefined) return undefined
  const namespace = givenNamespace ?? (preferredNamespace || 'default')
  return { text, kindName, kind, givenNamespace, namespace, name, portSuffix }
}

function resolveService(parsed: ParsedName, snapshot: ClusterSnapshot): ResolvedConnectionEnd {
  const { namespace, name, portSuffix } = parsed
  const candidates = [...snapshot.services].filter(({ metadata }) => metadata?.name === name)
  const service = chooseByNamespace(candidates, parsed)
  // A missing Service is not an error here: `parseConnectionEnd` reports it.
  const key = service === undefined ? `${namespace}/${name}` : keyOf(service)
  return { expandedText: `service/${key}${portSuffix}`, snapshot, notes: [] }
}

function resolvePodOrWorkload(
  parsed: ParsedName,
  objects: readonly KubeObject[],
  snapshot: ClusterSnapshot,
  preferredNamespace: string | undefined,
): ResolvedConnectionEnd {
  const { text, kind, givenNamespace, namespace, name, portSuffix } = parsed
  const candidates = findPodsByOwnerOrName(kind, name, objects)
  const pod = chooseByNamespace(candidates, parsed)
  if (pod === undefined) {
    if (kind !== 'Pod')
      throw workloadNotFoundError({ kind, name, namespace: givenNamespace }, objects, preferredNamespace)
    // A missing Pod is not an error here: `parseConnectionEnd` reports it.
    return { expandedText: `pod/${namespace}/${name}${portSuffix}`, snapshot, notes: [], pods: [] }
  }
  const pods = candidates.filter(({ metadata }) => metadata?.namespace === pod.metadata?.namespace)
  const expandedText = `pod/${keyOf(pod)}${portSuffix}`
  const isInSnapshot = snapshot.pods.get(pod.metadata?.name ?? '', pod.metadata?.namespace) !== undefined
  if (isInSnapshot) return { expandedText, snapshot, notes: [], pods }
  // A Pod that is inferred from a workload is not in the snapshot. Add it, for `parseConnectionEnd` to find.
  return {
    expandedText,
    snapshot: { ...snapshot, pods: snapshotOf([...snapshot.pods, pod]).pods },
    notes: [`${text} has no address yet; ${pod.status?.podIP} is assumed`],
    pods,
  }
}

/** Picks the object in `namespace`. If the user gave no namespace, any other will do as long as there is only one. */
function chooseByNamespace<T extends KubeObject>(
  candidates: readonly T[],
  { text, kindName, givenNamespace, namespace, name }: ParsedName,
): T | undefined {
  const inNamespace = candidates.find(({ metadata }) => metadata?.namespace === namespace)
  if (inNamespace !== undefined || givenNamespace !== undefined) return inNamespace
  const namespaces = new Set(candidates.map(({ metadata }) => metadata?.namespace))
  if (namespaces.size > 1)
    throw new ConnectionEndError(
      `${text} is in the namespaces ${[...namespaces].join(', ')}; write ${kindName}/NAMESPACE/${name}`,
    )
  return candidates[0]
}

/** Builds the error for a workload without Pods in the input, suggesting the workload with the closest name. */
function workloadNotFoundError(
  { kind, name, namespace }: { readonly kind: string; readonly name: string; readonly namespace: string | undefined },
  objects: readonly KubeObject[],
  preferredNamespace: string | undefined,
): ConnectionEndError {
  const workloads = objects.filter((object) => object.kind !== 'Pod' && podTemplateOf(object))
  const closest = findObjectWithClosestName(workloads, name, namespace ?? preferredNamespace ?? '')
  // If the closest match is the requested workload itself, it exists but has no Pods.
  const isItself = closest?.kind === kind && keyOf(closest) === `${namespace ?? closest.metadata?.namespace}/${name}`
  const hint = closest && !isItself ? `; did you mean ${printObjectName(closest)}?` : ', or has no Pod'
  return new ConnectionEndError(
    `${kind} ${namespace === undefined ? name : `${namespace}/${name}`} is not in the input${hint}`,
  )
}

/**
 * Returns the Pods of the workloads with this kind and name, in all namespaces. For the kind `Pod`, returns the Pods
 * with this name, followed by the Pods of any workload with this name, so that `pod/tea` also finds Deployment `tea`.
 */
function findPodsByOwnerOrName(kind: string, name: string, objects: readonly KubeObject[]): readonly Pod[] {
  const { byRef, pods } = podsAndOwnersOf(objects)
  const exact = kind === 'Pod' ? pods.filter((pod) => pod.name === name) : []
  const owned = pods.filter(({ origin, labels }) => {
    // `origin` names the Pod or workload in the input that this Pod comes from, such as `Deployment shop/tea`.
    return isOrIsOwnedBy(kind, name, byRef.get(origin) ?? {}, labels['pod-template-hash'])
  })
  return [...new Set([...exact, ...owned])].map(
    ({ name: podName, namespace, labels, origin, nodeName, ipv4, ipv6 }) => ({
      kind: 'Pod',
      metadata: { name: podName, namespace, labels },
      spec: { ...podTemplateOf(byRef.get(origin) ?? {})?.spec, ...(nodeName === undefined ? {} : { nodeName }) },
      status: {
        podIP: ipv4 ?? ipv6 ?? '',
        podIPs: [ipv4, ipv6].filter((ip) => ip !== undefined).map((ip) => ({ ip })),
      },
    }),
  )
}

/**
 * Reports whether `source`, a Pod or workload, is the named object or is owned by it. The kind `Pod` matches any kind.
 */
function isOrIsOwnedBy(kind: string, name: string, source: KubeObject, podTemplateHash: string | undefined): boolean {
  const owners = [refOf(source), ...(source.metadata?.ownerReferences ?? [])]
  // A Deployment owns its Pods only through a ReplicaSet, whose name is `DEPLOYMENT-TEMPLATEHASH`.
  if (kind === 'Deployment' && owners.some((owner) => owner.name === `${name}-${podTemplateHash}`)) return true
  return owners.some((owner) => owner.name === name && (kind === 'Pod' || owner.kind === kind))
}
