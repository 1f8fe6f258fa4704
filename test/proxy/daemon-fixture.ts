// kube-proxy-ts in a network namespace of its own, with an API server that has one Node and one Service.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Manifest } from '@kubewire/iptables-gen/cases'
import type { KubeObject } from '@kubewire/kube-model'
import { endpointSlice, node, service } from '@kubewire/kube-model/testing'
import { afterAll, afterEach, beforeAll } from 'vitest'
import { type CaseCluster, createMiniCluster } from '../conformance/proxy/cluster.ts'
import { startDaemon } from '../harness/daemon.ts'
import { httpGet } from '../harness/http-get.ts'
import { createNetns, type Netns } from '../harness/netns.ts'
import type { RunningProgram } from '../harness/process.ts'

export const objects: readonly KubeObject[] = [
  node('edge-1', ['192.0.2.11']),
  service('shop/web', { clusterIP: '10.96.4.4' }),
  endpointSlice('shop/web', ['10.244.1.5', '10.244.1.6']),
]

export interface ProxyFixture {
  readonly netns: Netns
  /** A temporary directory, which also holds the configuration file. */
  readonly dir: string
  put(list: readonly KubeObject[]): Promise<void>
  remove(list: readonly KubeObject[]): Promise<void>
  /** The output of iptables-save. */
  save(): Promise<string>
  metrics(): Promise<string>
  /** Starts the daemon and waits for its first sync. It is killed after the test. `pathPrefix` is prepended to PATH. */
  start(mode?: string, pathPrefix?: string): Promise<RunningProgram>
}

const asManifests = (list: readonly KubeObject[]): readonly Manifest[] => list as unknown as readonly Manifest[]

/** Call it inside `describe`: it registers the hooks that create and remove the namespace. */
export function useProxyFixture(): ProxyFixture {
  let netns: Netns
  let cluster: CaseCluster
  let dir: string
  let daemon: RunningProgram | undefined

  beforeAll(async () => {
    netns = await createNetns('kproxy')
    await netns.addAddresses(['192.0.2.11'])
    cluster = await createMiniCluster(netns)
    dir = mkdtempSync(join(tmpdir(), 'kwtest-kproxy-'))
    await cluster.put(asManifests(objects))
  })
  afterEach(async () => {
    await daemon?.stop('SIGKILL')
    daemon = undefined
  })
  afterAll(async () => {
    await cluster?.close()
    await netns?.close()
    if (dir !== undefined) rmSync(dir, { recursive: true, force: true })
  })

  return {
    get netns() {
      return netns
    },
    get dir() {
      return dir
    },
    put: (list) => cluster.put(asManifests(list)),
    remove: (list) => cluster.remove(asManifests(list)),
    save: () => netns.mustRun('iptables-save', []),
    metrics: async () => (await httpGet(netns, 'http://127.0.0.1:10249/metrics')).body,
    async start(mode = 'iptables', pathPrefix = '') {
      const file = join(dir, 'config.json')
      const periods = { syncPeriod: '2s', minSyncPeriod: '20ms' }
      writeFileSync(
        file,
        JSON.stringify({
          apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
          kind: 'KubeProxyConfiguration',
          mode,
          clusterCIDR: '10.244.0.0/16',
          hostnameOverride: 'edge-1',
          conntrack: { maxPerCore: 0 },
          clientConnection: { kubeconfig: cluster.kubeconfig },
          iptables: periods,
          nftables: periods,
        }),
      )
      daemon = await startDaemon({
        daemon: 'kube-proxy-ts',
        netns,
        args: ['--config', file],
        env: { PATH: `${pathPrefix}${process.env['PATH']}` },
        isReady: async () => (await httpGet(netns, 'http://127.0.0.1:10256/healthz?synced')).status === 200,
      })
      return daemon
    },
  }
}
