// coredns-ts: a good edit adds a host, and a bad one also moves /health and binds an address that the node lacks.

import { join } from 'node:path'
import { queryOf } from '@kubewire/dns-core'
import { encodeQuery } from '@kubewire/dns-core/internal'
import { metricSum } from '../conformance/proxy/read-metrics.ts'
import { startDaemon } from '../harness/daemon.ts'
import { configVolume } from './config-volume.ts'
import { requestLimitMs } from './node.ts'
import type { CreateSubject } from './subject.ts'

export const dnsSubject: CreateSubject = (node) => {
  const deliver = configVolume(node.directory)
  let pods = 0
  // The dialer carries text, so every byte of the query and the address is below 128.
  const resolves = async (port: number, name: string, address: readonly number[], timeoutMs = requestLimitMs) => {
    const send = String.fromCharCode(...encodeQuery(queryOf(name, 1, { id: 1 })))
    const dialed = await node.dialer.dial({ protocol: 'udp', address: '127.0.0.1', port, send, timeoutMs })
    return dialed.kind === 'answered' && dialed.answer.endsWith(String.fromCharCode(...address))
      ? undefined
      : JSON.stringify(dialed)
  }
  return {
    replacementRuns: 'beside',
    isConfiguredByApi: false,
    addService: node.addService,
    async configure(edit, quality) {
      const Corefile = `.:{$DNS} {
        ${quality === 'good' ? 'health :{$HEALTH}' : 'health :9999\nbind 192.0.2.99'}
        ready :{$READY}
        prometheus :{$METRICS}
        reload 2s 1s
        kubernetes cluster.local {
          kubeconfig ${node.cluster.kubeconfig}
          startup_timeout 1s
        }
        hosts {
          10.0.0.${edit} edit.test
          fallthrough
        }
      }`
      deliver({ Corefile })
    },
    async start() {
      const port = 1000 + 10 * ++pods
      const env = { DNS: `${port}`, HEALTH: `${port + 1}`, READY: `${port + 2}`, METRICS: `${port + 3}` }
      const args = ['-conf', join(node.directory, 'Corefile')]
      const program = await startDaemon({ daemon: 'coredns-ts', netns: node.netns, args, env })
      const get = (at: string, path: string) => node.get(`http://127.0.0.1:${at}${path}`)
      return {
        program,
        isWaiting: () => program.output().includes('CoreDNS-'),
        isReady: async () => (await get(env.HEALTH, '/health')) === 'OK' && (await get(env.READY, '/ready')) === 'OK',
        request: (service, timeoutMs) =>
          resolves(port, `web-${service}.shop.svc.cluster.local.`, [10, 96, 4, service], timeoutMs),
        hasNoticed: async (edit) => (await resolves(port, 'edit.test.', [10, 0, 0, edit])) === undefined,
        rejections: async () => metricSum((await get(env.METRICS, '/metrics')) ?? '', 'coredns_reload_failed_total'),
      }
    },
  }
}
