// Inside a virtual machine: a cluster of one node, and the report of its checks.

import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer, get } from 'node:http'
import { endpointSlice, ingress, namespace, node, service } from '@kubewire/kube-model/testing'
import { createMiniApiServer, type MiniApiServer } from '@kubewire/mini-apiserver'
import { mustRun } from '../harness/process.ts'

// Everything is emulated, so a start takes a minute or more.
export const startLimitMs = 400_000
const counts = { passed: 0, failed: 0 }

/** Makes the network namespaces `client` and `pod`, the Service and Ingress `web`, and the daemons' files in /config. */
export async function startCluster(): Promise<MiniApiServer> {
  await mustRun({
    program: 'sh',
    args: [
      '-ec',
      `ip link set lo up; echo 1 > /proc/sys/net/ipv4/ip_forward; echo 0 > /proc/sys/net/ipv4/ip_unprivileged_port_start
    link() { ip netns add $1; ip link add $1 up type veth peer name eth0 netns $1; ip address add $2.1/24 dev $1
      ip -n $1 address add $2.2/24 dev eth0; ip -n $1 link set eth0 up; ip -n $1 route add default via $2.1; }
    link client 192.0.2; link pod 10.244.1; ip route add default via 192.0.2.2`,
    ],
    timeoutMs: startLimitMs,
  })
  createServer((_request, response) => response.end('from the backend')).listen(8080)

  const api = await createMiniApiServer({ isPlainHttp: true, runsEndpointSlices: false })
  mkdirSync('/config')
  writeFileSync('/config/kubeconfig', api.kubeconfig())
  writeFileSync(
    '/config/Corefile',
    '.:53 {\n kubernetes cluster.local {\n  kubeconfig /config/kubeconfig\n }\n cache 30\n}\n',
  )
  for (const object of [
    namespace('default'),
    node('vm', ['192.0.2.1']),
    service('default/web', { clusterIP: '10.96.0.80' }),
    endpointSlice('default/web', ['10.244.1.1']),
    ingress('default/web', {
      rules: [
        {
          host: 'web.test',
          http: {
            paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }],
          },
        },
      ],
    }),
  ])
    api.put(object)
  return api
}

export function finish(): never {
  console.log(`${counts.passed} passed, ${counts.failed} failed`)
  process.exit()
}

export async function report(name: string, run: () => Promise<string>): Promise<void> {
  try {
    console.log(`ok ${name}: ${await run()}`)
    counts.passed += 1
  } catch (error) {
    console.log(`not ok ${name}: ${String(error).slice(-3000)}`)
    counts.failed += 1
  }
}

export function requestWeb(): Promise<string> {
  return new Promise((resolve) => {
    get('http://127.0.0.1/', { headers: { host: 'web.test' } }, async (response) =>
      resolve((await response.toArray()).join('')),
    ).on('error', ({ message }) => resolve(message))
  })
}
