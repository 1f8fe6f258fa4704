import { snapshotOf } from '@kubewire/kube-model'
import { service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { selectorTooWide } from './selector-too-wide.ts'

const pod = (name, container) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'shop', labels: { app: 'tea' } },
  spec: { containers: [{ name, ...container }] },
})
const declaring = (containerPort) => ({ ports: [{ name: 'web', containerPort }] })

it.each([
  ['a worker without ports', declaring(8080), {}, {}, 1],
  ['a worker with another port', declaring(8080), declaring(9090), {}, 1],
  ['a worker that is told the port', declaring(8080), { args: ['--port=8080'] }, {}, 0],
  ['two Pods that declare nothing', {}, {}, {}, 0],
  ['a named targetPort', declaring(8080), {}, { ports: [{ port: 80, targetPort: 'web' }] }, 0],
  ['a headless Service', declaring(8080), {}, { clusterIP: 'None' }, 0],
])('%s', (_, web, worker, spec, count) => {
  const tea = service('shop/tea', { selector: { app: 'tea' }, ports: [{ port: 80, targetPort: 8080 }], ...spec })
  const objects = [tea, pod('web', web), pod('worker', worker)]
  expect(selectorTooWide.check(snapshotOf(objects), objects)).toHaveLength(count)
})
