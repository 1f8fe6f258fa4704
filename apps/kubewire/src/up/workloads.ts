// The workload controller of the demo cluster (`kubewire up`), which has no controller manager, scheduler or kubelet.
// It watches workloads and Pods, and executes the steps from `planWorkloads` against the API server: creating, starting
// and deleting Pods, and updating the status of Deployments. Starting a Pod only binds it and sets its status.

import { createSyncLoop } from '@kubewire/daemon-kit'
import { type Cluster, createInformer, defineResource } from '@kubewire/informer'
import { Pods } from '@kubewire/informer/resources'
import { merge } from 'rxjs'
import { demoNetwork } from './plan.ts'
import { demoWorkloadKinds, planWorkloads, type Workload, type WorkloadStep } from './plan-workloads.ts'
import { whenAborted } from './until-signal.ts'

/**
 * Starts the controller. It waits for the informers to sync, and then resolves when the sync loop is first idle or
 * `signal` aborts.
 */
export async function startWorkloadController(
  cluster: Cluster,
  logError: (text: string) => void,
  signal: AbortSignal,
): Promise<{ close(): Promise<void> }> {
  const workloads = demoWorkloadKinds.map((kind) => {
    const resource = defineResource<Workload>({
      group: 'apps',
      version: 'v1',
      plural: `${kind.toLowerCase()}s`,
      kind,
      isNamespaced: true,
    })
    return { kind, informer: createInformer(cluster.source(resource)).start() }
  })
  // The items of a list response have no `kind`, so add it.
  const listWorkloads = (): readonly Workload[] =>
    workloads.flatMap(({ kind, informer }) => [...informer.store].map((workload) => ({ ...workload, kind })))
  const pods = createInformer(cluster.source(Pods)).start()
  const informers = [...workloads.map(({ informer }) => informer), pods]
  await Promise.all(informers.map((informer) => informer.synced()))
  // `markDirty` schedules a run of the loop, which passes the result of `snapshot` to `plan`, and that of `plan` to
  // `apply`. Here `snapshot` already computes the steps, and `plan` only skips `apply` if there are none.
  const loop = createSyncLoop<readonly WorkloadStep[], readonly WorkloadStep[]>({
    snapshot: () => planWorkloads(listWorkloads(), [...pods.store], demoNetwork.nodeName),
    plan: (steps) => (steps.length === 0 ? undefined : steps),
    apply: async (steps) => {
      for (const step of steps) await applyStep(cluster, step)
    },
    onFailure: (error) => logError(`workloads: ${error instanceof Error ? error.message : String(error)}`),
    // Leave time for the informers to see the last writes, so that steps are not repeated.
    minIntervalMs: 50,
    retryMs: 200,
  })
  const subscription = merge(...informers.map(({ events$ }) => events$)).subscribe(() => loop.markDirty())
  loop.markDirty()
  await Promise.race([loop.idle(), whenAborted(signal)])
  return {
    close: async () => {
      subscription.unsubscribe()
      await loop.close()
      await Promise.all(informers.map((informer) => informer.close()))
    },
  }
}

async function applyStep(cluster: Cluster, step: WorkloadStep): Promise<void> {
  if (step.kind === 'create-pod') {
    const { namespace = '' } = step.pod.metadata ?? {}
    const body = { apiVersion: 'v1', kind: 'Pod', ...step.pod }
    await ignoringStatus(409, cluster.request({ method: 'POST', path: `/api/v1/namespaces/${namespace}/pods`, body }))
    return
  }
  const podPath = `/api/v1/namespaces/${step.namespace}/pods/${step.name}`
  if (step.kind === 'delete-pod') {
    const query = { gracePeriodSeconds: 0 }
    await ignoringStatus(404, cluster.request({ method: 'DELETE', path: podPath, query }))
  } else if (step.kind === 'start-pod') {
    if (step.needsBinding) await bindPodToNode(cluster, podPath, step.name)
    const [podIP] = step.ips
    const conditions = [{ type: 'Ready', status: 'True' }]
    const status = { phase: 'Running', podIP, podIPs: step.ips.map((ip) => ({ ip })), conditions }
    await ignoringStatus(404, patchStatus(cluster, podPath, status))
  } else {
    // A `report` step, which updates a Deployment's status.
    const { replicas, generation: observedGeneration } = step
    const status = {
      observedGeneration,
      replicas,
      readyReplicas: replicas,
      availableReplicas: replicas,
      updatedReplicas: replicas,
    }
    const path = `/apis/apps/v1/namespaces/${step.namespace}/deployments/${step.name}`
    await ignoringStatus(404, patchStatus(cluster, path, status))
  }
}

function bindPodToNode(cluster: Cluster, podPath: string, name: string): Promise<unknown> {
  const body = {
    apiVersion: 'v1',
    kind: 'Binding',
    metadata: { name },
    target: { apiVersion: 'v1', kind: 'Node', name: demoNetwork.nodeName },
  }
  return cluster.request({ method: 'POST', path: `${podPath}/binding`, body })
}

function patchStatus(cluster: Cluster, path: string, status: object): Promise<unknown> {
  const contentType = 'application/merge-patch+json'
  return cluster.request({ method: 'PATCH', path: `${path}/status`, contentType, body: { status } })
}

/**
 * Awaits a request, ignoring the given HTTP status. 409 and 404 mean that the object was already created or deleted.
 */
async function ignoringStatus(code: number, request: Promise<unknown>): Promise<void> {
  await request.catch((error: unknown) => {
    if ((error as { status?: { code?: number } }).status?.code !== code) throw error
  })
}
