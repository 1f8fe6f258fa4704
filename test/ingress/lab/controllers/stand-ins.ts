// Does the work of the kubelet and kube-controller-manager that cert-manager and Argo Rollouts wait for.

import { createServer } from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startProgram } from '../../../harness/process.ts'
import { gatewayApi } from '../objects.ts'
import { resource, send } from './cluster.ts'

const backendPort = 8080

/** Runs for as long as the process. Every application Pod answers with its image and the request's URL. */
export async function runStandIns(bin) {
  const imageByAddress = new Map()
  createServer((request, response) => {
    response.end(`${imageByAddress.get(request.socket.localAddress) ?? 'web'} ${request.url}`)
  }).listen(backendPort, '0.0.0.0')
  const replicaSets = resource('apps/v1', 'ReplicaSet')
  const runSolverPods = createSolverRunner(bin)
  const writeSlices = createSliceWriter()
  const subnetByUid = new Map()
  for (;;) {
    const sets = await replicaSets.list()
    const applicationPods = sets.flatMap(({ metadata: { uid }, spec: { replicas, template } }) => {
      if (!subnetByUid.has(uid)) subnetByUid.set(uid, `10.20.${100 + subnetByUid.size}`)
      return Array.from({ length: replicas }, (_, index) => {
        const address = `${subnetByUid.get(uid)}.${index + 1}`
        imageByAddress.set(address, template.spec.containers[0].image)
        return { labels: template.metadata.labels, address, port: backendPort }
      })
    })
    await writeSlices([...applicationPods, ...(await runSolverPods())])
    for (const { metadata, spec, status } of sets) {
      if (status.observedGeneration === metadata.generation) continue
      const { replicas } = spec
      const counts = { replicas, fullyLabeledReplicas: replicas, readyReplicas: replicas, availableReplicas: replicas }
      await replicaSets.patchStatus(metadata.name, { ...counts, observedGeneration: metadata.generation })
    }
    await collectSolverRoutes()
    await sleep(250)
  }
}

/** Returns a function that runs cert-manager's own server for each solver Pod, and resolves to the ready Pods. */
function createSolverRunner(bin) {
  const running = new Map()
  let nextPort = 30_000
  return async () => {
    const pods = await resource('v1', 'Pod').list()
    for (const { metadata, spec } of pods) {
      if (running.has(metadata.uid)) continue
      const port = nextPort++
      const args = [...spec.containers[0].args, `--listen-port=${port}`]
      const program = startProgram({ program: join(bin, 'cert-manager'), args })
      running.set(metadata.uid, { program, labels: metadata.labels, address: '10.20.2.1', port })
    }
    for (const [uid, pod] of running) {
      if (pods.some(({ metadata }) => metadata.uid === uid)) {
        pod.isReady ||= (await send({ port: pod.port, path: '/healthz' })).status === 200
      } else {
        running.delete(uid)
        await pod.program.stop('SIGKILL')
      }
    }
    return [...running.values()].filter(({ isReady }) => isReady)
  }
}

/** Returns a function that gives each Service with a selector an EndpointSlice of the same name. */
function createSliceWriter() {
  const slices = resource('discovery.k8s.io/v1', 'EndpointSlice')
  const writtenByUid = new Map()
  return async (pods) => {
    for (const { metadata, spec } of await resource('v1', 'Service').list()) {
      if (spec.selector === undefined) continue
      const { name, uid } = metadata
      const selected = pods.filter(({ labels }) =>
        Object.entries(spec.selector).every(([key, value]) => labels[key] === value),
      )
      const slice = {
        metadata: { name, labels: { 'kubernetes.io/service-name': name } },
        addressType: 'IPv4',
        ports: [{ name: spec.ports[0].name, port: selected[0]?.port ?? backendPort }],
        endpoints: selected.map(({ address }) => ({ addresses: [address], conditions: { ready: true } })),
      }
      if (writtenByUid.get(uid) === JSON.stringify(slice)) continue
      if ((await slices.patch(name, slice)) === undefined) await slices.create(slice)
      writtenByUid.set(uid, JSON.stringify(slice))
    }
  }
}

const orphanedAtMs = new Map()
const collectionDelayMs = 3000

/** cert-manager leaves a solver's HTTPRoute to the garbage collector, which may take seconds. */
async function collectSolverRoutes() {
  const routes = resource(gatewayApi, 'HTTPRoute')
  for (const { metadata } of await routes.list()) {
    const owner = metadata.ownerReferences?.find(({ kind }) => kind === 'Challenge')
    if (owner === undefined || (await resource(owner.apiVersion, owner.kind).get(owner.name))) continue
    if (!orphanedAtMs.has(metadata.uid)) orphanedAtMs.set(metadata.uid, Date.now())
    if (Date.now() - orphanedAtMs.get(metadata.uid) > collectionDelayMs) await routes.remove(metadata.name)
  }
}
