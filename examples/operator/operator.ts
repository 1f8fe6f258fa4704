// An operator: each Greeting owns a ConfigMap with its message. Kubewire watches, client-node writes.

import { randomUUID } from 'node:crypto'
import {
  CustomObjectsApi,
  KubeConfig,
  KubernetesObjectApi,
  PatchStrategy,
  setHeaderOptions,
} from '@kubernetes/client-node'
import {
  createInformerFactory,
  createWorkQueue,
  defineResource,
  type KubeObject,
  keyOf,
  type ObjectKey,
  ownerKeyOf,
  runAsLeader,
  runWorkers,
} from '@kubewire/informer'
import { connectCluster } from '@kubewire/informer/connect'
import { ConfigMaps } from '@kubewire/informer/resources'

interface Greeting extends KubeObject {
  // The API server always sets these.
  readonly metadata: {
    readonly name: string
    readonly namespace: string
    readonly uid: string
    readonly generation: number
  }
  readonly spec: { readonly message: string }
  readonly status?: { readonly observedGeneration?: number }
}

const type = { group: 'example.org', version: 'v1', plural: 'greetings' }
const Greetings = defineResource<Greeting>({ ...type, kind: 'Greeting', isNamespaced: true })
const manager = 'greeting-operator'

const kubeConfig = new KubeConfig()
kubeConfig.loadFromDefault()
const objects = KubernetesObjectApi.makeApiClient(kubeConfig)
const custom = kubeConfig.makeApiClient(CustomObjectsApi)
const cluster = await connectCluster(kubeConfig)

const factory = createInformerFactory(cluster)
const greetings = factory.informer(Greetings)
const configMaps = factory.informer(ConfigMaps, { labelSelector: `app.kubernetes.io/managed-by=${manager}` })

const queue = createWorkQueue<ObjectKey>()
greetings.events$.subscribe(({ object }) => queue.add(keyOf(object)))
configMaps.events$.subscribe(({ object }) => {
  const owner = ownerKeyOf(object, Greetings)
  if (owner !== undefined) queue.add(owner)
})

async function reconcile(key: ObjectKey): Promise<void> {
  const greeting = greetings.store.getByKey(key)
  // The garbage collector deletes the ConfigMap of a Greeting that is gone.
  if (greeting === undefined) return
  const { name, namespace, uid, generation } = greeting.metadata
  const configMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      name: `greeting-${name}`,
      namespace,
      labels: { 'app.kubernetes.io/managed-by': manager },
      ownerReferences: [{ apiVersion: 'example.org/v1', kind: 'Greeting', name, uid, controller: true }],
    },
    data: { message: greeting.spec.message },
  }
  await objects.patch(configMap, undefined, undefined, manager, true, PatchStrategy.ServerSideApply)
  if (greeting.status?.observedGeneration === generation) return
  await custom.patchNamespacedCustomObjectStatus(
    { ...type, namespace, name, body: { status: { observedGeneration: generation } } },
    setHeaderOptions('Content-Type', PatchStrategy.MergePatch),
  )
}

const stop = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stop.abort())
try {
  await factory.start().synced({ signal: AbortSignal.timeout(30_000) })
  const lease = { name: manager, namespace: process.env['POD_NAMESPACE'] ?? 'default', identity: randomUUID() }
  await runAsLeader(cluster, { ...lease, signal: stop.signal }, (signal) => {
    console.log('leading')
    return runWorkers(queue, { concurrency: 2, signal }, reconcile)
  })
} finally {
  // Cancels pending retries, whose timers would keep the process alive.
  await queue.shutDown()
  await factory.close()
  await cluster.close()
}
