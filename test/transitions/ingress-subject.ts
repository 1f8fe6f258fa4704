// ingress-ts: a good edit of its ConfigMap adds a response header, and a bad one has a directive that nginx rejects.

import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { ConfigMap, IngressClass } from '@kubewire/kube-model'
import { ingress } from '@kubewire/kube-model/testing'
import { startDaemon } from '../harness/daemon.ts'
import { ingressArgs, ingressEnv } from '../harness/ingress-launch.ts'
import { requestHttp } from './node.ts'
import type { CreateSubject } from './subject.ts'

const ingressClass: IngressClass = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IngressClass',
  metadata: { name: 'nginx' },
  spec: { controller: 'k8s.io/ingress-nginx' },
}
const portFlags = ['http', 'https', 'healthz', 'status', 'stream', 'profiler', 'default-server']

export const ingressSubject: CreateSubject = (node) => {
  let pods = 0
  return {
    replacementRuns: 'beside',
    isConfiguredByApi: true,
    async addService(number) {
      const backend = { service: { name: `web-${number}`, port: { number: 80 } } }
      const rules = [
        { host: `web-${number}.test`, http: { paths: [{ path: '/', pathType: 'Prefix' as const, backend }] } },
      ]
      await node.addService(number)
      await node.put(ingressClass, ingress(`shop/web-${number}`, { ingressClassName: 'nginx', rules }))
    },
    configure(edit, quality) {
      const snippet = `${quality === 'good' ? 'add_header' : 'add_haeder'} X-Edit ${edit};`
      const data = { 'worker-processes': '1', 'location-snippet': snippet }
      const configMap: ConfigMap = {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: 'ingress', namespace: 'shop' },
        data,
      }
      return node.put(configMap)
    },
    async start() {
      const port = 1000 + 10 * ++pods
      const run = join(node.directory, `run-${pods}`)
      mkdirSync(run)
      const args = [
        ...portFlags.map((name, at) => `--${name}-port=${port + at}`),
        ...ingressArgs(node.cluster.kubeconfig, run),
        '--configmap=shop/ingress',
        ...['--disable-leader-election=true', '--update-status=false', '--sync-rate-limit=20'],
      ]
      const program = await startDaemon({
        daemon: 'ingress-ts',
        netns: node.netns,
        args,
        env: ingressEnv('shop', `ingress-${pods}`),
      })
      return {
        program,
        isWaiting: async () =>
          program.output().includes('the API server is unreachable') ||
          (await node.netns.mustRun('ss', ['-tnp', 'dport = :6443'])).includes(`pid=${program.pid},`),
        isReady: async () => (await node.get(`http://127.0.0.1:${port + 2}/healthz`)) !== undefined,
        request: (service, timeoutMs) =>
          requestHttp(node, { address: '127.0.0.1', port, host: `web-${service}.test` }, timeoutMs),
        hasNoticed: async (edit) =>
          (await node.get(`http://127.0.0.1:${port}/`, '-i', '-H', 'Host: web-1.test'))?.includes(
            `X-Edit: ${edit}\r`,
          ) === true,
        rejections: async () => program.output().split('add_haeder').length - 1,
      }
    },
  }
}
