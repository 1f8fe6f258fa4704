import type { Pod } from '@kubewire/kube-model'
import { expect, test } from 'vitest'
import { planWorkloads, type Workload, type WorkloadStep } from './plan-workloads.ts'

const milk = (replicas: number, readyReplicas?: number): Workload => ({
  kind: 'Deployment',
  metadata: { name: 'milk', namespace: 'shop' },
  spec: { replicas, template: { metadata: { labels: { app: 'milk' } }, spec: { containers: [] } } },
  ...(readyReplicas === undefined ? {} : { status: { readyReplicas } }),
})
const running = (name: string, podIP: string): Pod => ({
  ...planWorkloads([milk(2)], [], 'node-1').find(({ pod }) => pod.metadata.name === name).pod,
  status: { podIP },
})

function plan(deployments: readonly Workload[], pods: readonly Pod[]): string[] {
  return planWorkloads(deployments, pods, 'node-1').map((step: WorkloadStep) => {
    if (step.kind === 'create-pod') return `create ${step.pod.metadata?.name}`
    if (step.kind === 'start-pod') return `start ${step.name} at ${step.ips[0]}${step.needsBinding ? ' on a node' : ''}`
    return step.kind === 'report' ? `report ${step.replicas}` : `delete ${step.name}`
  })
}

const one = running('milk-1', '10.244.1.100')
const two = running('milk-2', '10.244.1.101')

test.each([
  ['pods that are missing are made', [milk(2)], [], ['create milk-1', 'create milk-2']],
  [
    'a StatefulSet numbers its Pods from 0',
    [{ ...milk(2), kind: 'StatefulSet' }],
    [],
    ['create milk-0', 'create milk-1'],
  ],
  [
    'a DaemonSet does not own the Pods of a Deployment of its name',
    [{ ...milk(1), kind: 'DaemonSet' }],
    [one],
    ['create milk-daemonset-1', 'delete milk-1'],
  ],
  ['pods beyond the number go', [milk(1, 1)], [one, two], ['delete milk-2']],
  ['pods of a Deployment that is gone go', [], [one], ['delete milk-1']],
  [
    'an edited template replaces the Pod',
    [{ ...milk(1, 1), spec: { template: { metadata: { labels: { app: 'oat' } } } } }],
    [one],
    ['delete milk-1', 'report 0'],
  ],
  ['more replicas keep the Pod', [milk(2, 1)], [one], ['create milk-2']],
  [
    'a new generation is reported',
    [{ ...milk(1, 1), metadata: { ...milk(1).metadata, generation: 2 } }],
    [one],
    ['report 1'],
  ],
  ['what is ready is reported once', [milk(2)], [one, two], ['report 2']],
  ['and then there is nothing to do', [milk(2, 2)], [one, two], []],
  [
    'a pod without an address gets the next free one, and a node when it has none',
    [milk(1, 1)],
    [one, { metadata: { name: 'guest', namespace: 'shop' } }],
    ['start guest at 10.244.1.101 on a node'],
  ],
] as const)('%s', (_name, deployments, pods, expected) => {
  expect(plan(deployments, pods)).toEqual(expected)
})
