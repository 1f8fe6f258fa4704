// Causes that public reports of unreachable Services describe, and that `explain` must name.

import { ingress, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { explain } from './explain.ts'

function workload(name, container = {}, { app = name, kind = 'Deployment', spec = {} } = {}) {
  const template = { metadata: { labels: { app } }, spec: { containers: [{ name, ...container }] } }
  const selector = { matchLabels: { app } }
  return { apiVersion: 'apps/v1', kind, metadata: { name, namespace: 'shop' }, spec: { selector, template, ...spec } }
}

const selecting = (name, spec = {}) =>
  service(`shop/${name}`, { selector: { app: name }, ports: [{ port: 80, targetPort: 8080 }], ...spec })
const server = { ports: [{ name: 'web', containerPort: 8080 }] }
const ask = (objects, to, from = 'deploy/shop/client') => explain([workload('client'), ...objects], { from, to })

it('a selector that also takes Pods without the port', async () => {
  const objects = [selecting('tea'), workload('tea', server), workload('worker', {}, { app: 'tea' })]
  expect(await ask(objects, 'tea:80')).toMatchObject({
    verdict: 'unknown',
    cause: { field: 'spec.selector', message: expect.stringContaining('Deployment shop/worker') },
  })
  expect((await ask([selecting('tea'), workload('tea')], 'tea:80')).verdict).toBe('reaches')
})

it('a named port of another protocol', async () => {
  const objects = [
    selecting('tea', { ports: [{ port: 53, protocol: 'UDP', targetPort: 'web' }] }),
    workload('tea', server),
  ]
  expect((await ask(objects, 'tea:53/udp')).cause.message).toContain('"web" as TCP')
})

it('a name with a word too many', async () => {
  const { summary } = await ask([selecting('blue-postgres')], 'blue-board-postgres:80')
  expect(summary).toContain('there is Service shop/blue-postgres')
})

it('a backend in another namespace', async () => {
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'tea', port: { number: 80 } } } }]
  const front = ingress('edge/front', {
    ingressClassName: 'nginx',
    rules: [{ host: 'a.example.org', http: { paths } }],
  })
  expect((await ask([front, selecting('tea')], 'http://a.example.org/', '')).summary).toContain(
    'there is Service shop/tea',
  )
})

it.each([
  [{}, [expect.stringContaining('publishNotReadyAddresses')]],
  [{ publishNotReadyAddresses: true }, []],
])('peers that must be ready to have names, with %j', async (spec, wanted) => {
  const probed = { ...server, readinessProbe: { tcpSocket: { port: 8080 } } }
  const store = workload('store', probed, { kind: 'StatefulSet', spec: { replicas: 2, serviceName: 'store' } })
  const { assumptions } = await ask(
    [selecting('store', { clusterIP: 'None', ...spec }), store],
    'store-1.store:8080',
    'sts/shop/store',
  )
  expect(assumptions.map(({ what }) => what).filter((what) => what.includes('readiness'))).toEqual(wanted)
})

it('a load balancer of a private class is not reached from the internet', async () => {
  const objects = [selecting('tea', { type: 'LoadBalancer', loadBalancerClass: 'tailscale' }), workload('tea', server)]
  expect(await ask(objects, 'svc/shop/tea:80', '')).toMatchObject({
    verdict: 'fails',
    cause: { field: 'spec.loadBalancerClass' },
  })
})
