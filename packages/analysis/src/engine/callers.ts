// Who may call the ports of one Service, in few words: whole namespaces where all their workloads agree.

import { compareText, groupBy, type ObjectRef, printRef } from '@kubewire/kube-model'
import type { Input } from '../input/input.ts'
import type { KnownPod } from '../input/pod-index.ts'
import { usualDnsPod } from '../policy/network-policy.ts'
import { type Access, accessOf, type Callee, calleesOf, clientsOf } from './connections.ts'
import { peerOf, type Scene, sceneOf } from './scene.ts'
import { endpointsOf, slicesFor } from './service-endpoints.ts'

/** Clients for which NetworkPolicy says the same. */
export interface Callers {
  /** `any Pod`, `no Pod`, `namespace shop`, or one workload. */
  readonly name: string
  readonly access: Access
  /** Set if they are the namespace of `example`, or that workload alone. */
  readonly scope?: 'namespace' | 'workload'
  /** One of them, if the input has any. */
  readonly example: ObjectRef | undefined
}

/** Ports of a Service that have the same callers. */
export interface CalledPorts {
  /** Such as `80/TCP`. */
  readonly ports: readonly string[]
  readonly callers: readonly Callers[]
}

/** What is known of a Service without asking about one connection. */
export interface ServiceCallers {
  /** The workloads that its selector finds. */
  readonly workloads: readonly ObjectRef[]
  /** Empty if it has neither a selector nor endpoints. */
  readonly called: readonly CalledPorts[]
}

/** A Pod without labels, in a namespace that no policy names. */
const stranger: KnownPod = { ...usualDnsPod, namespace: '(another)', labels: {} }

/** Returns a function, because all Services of a large cluster take a while. */
export function callersOfServices(input: Input): (service: ObjectRef) => ServiceCallers {
  const scene = sceneOf(input, {})
  const callees = groupBy(calleesOf(scene).values(), ({ subject }) => subject)
  const clients = distinctClients(scene)
  return (service) => {
    const own = callees.get(printRef(service)) ?? addressCallees(scene, service)
    const each = own.map((callee) => ({ callee, callers: callersOf(scene, clients, callee) }))
    const pods = own.flatMap(({ ends }) => ends.flatMap(({ peer }) => (peer.kind === 'pod' ? [peer.pod.ref] : [])))
    return {
      workloads: [
        ...new Map(pods.filter(({ kind }) => kind !== 'Service').map((ref) => [printRef(ref), ref])).values(),
      ],
      called: [...groupBy(each, ({ callers }) => JSON.stringify(callers)).values()].map((alike) => ({
        ports: alike.map(({ callee }) => callee.name.split(' ').reverse().join('/')),
        callers: alike[0]?.callers ?? [],
      })),
    }
  }
}

/** The ports of a Service whose endpoints are no Pods of the input. */
function addressCallees(scene: Scene, ref: ObjectRef): readonly Callee[] {
  const service = scene.snapshot.services.get(ref.name, ref.namespace)
  if (service === undefined) return []
  return (service.spec?.ports ?? []).flatMap((port) => {
    const { protocol = 'TCP' } = port
    const ends = endpointsOf(scene, slicesFor(scene, service), port)
    return ends.length === 0 ? [] : { subject: printRef(ref), name: `${protocol} ${port.port}`, protocol, ends }
  })
}

/** Replicas differ in nothing that a policy can see, so one stands for all. A workload goes before its Pods. */
function distinctClients(scene: Scene): readonly KnownPod[] {
  const pods = [...clientsOf(scene).values()].sort((a, b) => compareText(printRef(a.ref), printRef(b.ref)))
  const keyOf = ({ ref, object, namespace, labels }: KnownPod): string =>
    ref.kind === 'Pod' && object.metadata?.ownerReferences?.length ? JSON.stringify([namespace, labels]) : printRef(ref)
  return [...groupBy(pods, keyOf).values()].flatMap((alike) => alike.slice(0, 1))
}

function callersOf(scene: Scene, clients: readonly KnownPod[], callee: Callee): readonly Callers[] {
  const isBackend = (pod: KnownPod): boolean => callee.ends.some(({ peer }) => peer.kind === 'pod' && peer.pod === pod)
  const decided = clients
    .filter((pod) => !isBackend(pod))
    .map((pod) => ({ pod, access: accessOf(scene, peerOf(pod), callee) }))
  const strangers = accessOf(scene, peerOf(stranger), callee)
  const [end] = callee.ends
  const nearby = decided.find(({ pod }) => end?.peer.kind === 'pod' && pod.namespace === end.peer.pod.namespace)
  const example = (nearby ?? decided[0])?.pod.ref
  if (decided.every(({ access }) => access === strangers))
    return [{ name: strangers === 'denied' ? 'no Pod' : 'any Pod', access: strangers, example }]
  const groups = [...groupBy(decided, ({ pod }) => pod.namespace)].flatMap(([namespace, own]): readonly Callers[] => {
    const [first] = own
    if (first !== undefined && own.length > 1 && own.every(({ access }) => access === first.access))
      return [{ name: `namespace ${namespace}`, access: first.access, scope: 'namespace', example: first.pod.ref }]
    return own.map(({ pod, access }) => ({
      name: `${namespace}/${pod.ref.name}`,
      access,
      scope: 'workload',
      example: pod.ref,
    }))
  })
  return [...groups, { name: 'other Pods', access: strangers, example: undefined }].filter(
    ({ access }) => access !== 'denied',
  )
}
