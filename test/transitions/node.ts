// One node in a network namespace, with an API server that can be made to fail, a backend and a client.

import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Manifest } from '@kubewire/iptables-gen/cases'
import type { KubeObject } from '@kubewire/kube-model'
import { endpointSlice, namespace, node, service } from '@kubewire/kube-model/testing'
import type { CaseCluster } from '../conformance/proxy/cluster.ts'
import { type Dialer, startDialer } from '../harness/dialer.ts'
import { startEchoServer } from '../harness/echo-process.ts'
import { httpGet } from '../harness/http-get.ts'
import { createNetns, type Netns } from '../harness/netns.ts'

export const backendAddress = '10.244.1.5'
/** For one request on a saturated machine. */
export const requestLimitMs = 20_000

export interface TestNode<C extends CaseCluster = CaseCluster> {
  readonly netns: Netns
  readonly cluster: C
  readonly dialer: Dialer
  readonly directory: string
  put(...objects: readonly KubeObject[]): Promise<void>
  /** Creates the Service `shop/web-N` with the ClusterIP 10.96.4.N and the one backend. */
  addService(number: number): Promise<void>
  /** The body of a GET on the node, or undefined if it failed. */
  get(url: string, ...curlFlags: readonly string[]): Promise<string | undefined>
  close(): Promise<void>
}

export async function createTestNode<C extends CaseCluster>(
  createCluster: (netns: Netns) => Promise<C>,
): Promise<TestNode<C>> {
  const netns = await createNetns('transit')
  await netns.addAddresses(['192.0.2.11', backendAddress])
  await netns.addRoute('10.96.0.0/12', 'dev', 'lo')
  const [cluster, dialer, echo] = await Promise.all([
    createCluster(netns),
    startDialer(netns),
    startEchoServer(netns, [{ name: 'backend', protocol: 'http', address: backendAddress, port: 8080 }]),
  ])
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-transit-'))
  // The workers of nginx are not root.
  chmodSync(directory, 0o755)
  const put: TestNode['put'] = (...objects) => cluster.put(objects as unknown as readonly Manifest[])
  await put(namespace('shop'), node('edge-1', ['192.0.2.11']))
  return {
    ...{ netns, cluster, dialer, directory, put },
    addService: (number) =>
      put(
        service(`shop/web-${number}`, { clusterIP: `10.96.4.${number}` }),
        endpointSlice(`shop/web-${number}`, [backendAddress]),
      ),
    async get(url, ...curlFlags) {
      if (curlFlags.length === 0) {
        const { status, body } = await httpGet(netns, url)
        return status === 200 ? body : undefined
      }
      const { exitCode, stdout } = await netns.run('curl', ['-fsS', '--max-time', '20', ...curlFlags, url])
      return exitCode === 0 ? stdout : undefined
    },
    async close() {
      await Promise.all([dialer.close(), echo.close()])
      await cluster.close()
      await netns.close()
      rmSync(directory, { recursive: true, force: true })
    },
  }
}

/** One HTTP request on a new connection. Resolves to what went wrong, if anything did. */
export async function requestHttp(
  { dialer }: TestNode,
  target: { readonly address: string; readonly port: number; readonly host?: string },
  timeoutMs: number = requestLimitMs,
): Promise<string | undefined> {
  const { address, port, host = address } = target
  const send = `GET / HTTP/1.0\r\nHost: ${host}\r\n\r`
  const dialed = await dialer.dial({ protocol: 'tcp', address, port, send, timeoutMs })
  return dialed.kind === 'answered' && / 200 /.test(dialed.answer) ? undefined : JSON.stringify(dialed)
}
