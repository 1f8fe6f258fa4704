// A silent upstream beside a healthy one, on real sockets and with the shares of kubeadm's memory limit.

import { createSocket } from 'node:dgram'
import { queryOf } from '@kubewire/dns-core'
import { encodeQuery } from '@kubewire/dns-core/internal'
import { service } from '@kubewire/kube-model/testing'
import { expect, it, onTestFinished } from 'vitest'
import { startDaemonWorld } from './daemon-world.ts'
import { startMockUpstream } from './mock-upstream.ts'

it('answers other names while a stub zone has used all the memory it may', async () => {
  const [healthy, silent] = [await startMockUpstream(), await startMockUpstream(() => {})]
  onTestFinished(healthy.close)
  onTestFinished(silent.close)
  const world = await startDaemonWorld(
    `.:{{port}} {\nkubernetes cluster.local {\nkubeconfig {{kubeconfig}}\n}\nforward . ${healthy.address}\n}
corp.test:{{port}} {\nforward . ${silent.address} {\nread_timeout 60s\n}\n}`,
    {
      env: { NODE_OPTIONS: `--import=data:text/javascript,process.constrainedMemory=()=>${170 * 2 ** 20}` },
      prepare: (api) => api.apply(service('shop/tea', { clusterIP: '10.96.4.4' })),
    },
  )
  onTestFinished(world.close)
  const socket = createSocket('udp4')
  onTestFinished(() => void socket.close())
  for (let i = 0; i < 2300; i++) {
    socket.send(encodeQuery(queryOf(`db${i}.corp.test.`, 1)), world.port, '127.0.0.1')
    if (i % 50 === 49) expect((await world.ask('tea.shop.svc.cluster.local.'))?.rcode).toBe('NOERROR')
  }
  expect((await world.ask('db.corp.test.'))?.rcode).toBe('REFUSED')
  const replies = await Promise.all(Array.from({ length: 50 }, (_, i) => world.ask(`n${i}.test.`)))
  expect(new Set(replies.map((reply) => reply?.rcode))).toEqual(new Set(['NOERROR']))
})
