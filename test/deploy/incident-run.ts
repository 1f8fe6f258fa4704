// One healthy daemon with short periods, on which a test causes incidents.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { KubeObject } from '@kubewire/kube-model'
import { endpointSlice } from '@kubewire/kube-model/testing'
import type { MiniApiServer } from '@kubewire/mini-apiserver'
import type { Netns } from '../harness/netns.ts'
import type { RunningProgram } from '../harness/process.ts'
import { makePair } from './canaries.ts'
import { type RunningName, startRunningDaemons, type WatchedDaemon } from './running-daemons.ts'
import { backendAddress, oneIngress } from './running-objects.ts'

export interface IncidentRun extends WatchedDaemon {
  readonly name: RunningName
  readonly netns: Netns
  readonly dir: string
  close(): Promise<void>
}

const zoneFile = '@ 60 IN SOA ns hostmaster 1 60 60 60 60\nwww 60 IN A 192.0.2.80\n'

/** A plugin with a bug, which the name `bug.test` meets. */
const extension = `export default ({ definePlugin, next }) => [definePlugin({
  name: 'buggy',
  create: () => ({
    handle(query) {
      if (query.name === 'bug.test.') throw new Error('a bug')
      return next
    },
  }),
})]`

/** `beforeStart` runs in the daemon's network namespace. */
export async function startIncidentRun(
  name: RunningName,
  proxyMode: 'iptables' | 'nftables',
  beforeStart?: (netns: Netns) => Promise<unknown>,
): Promise<IncidentRun> {
  const { netns, dir, daemons, close } = await startRunningDaemons(pairFor(90), proxyMode, {
    names: [name],
    async prepare(_name, place, api) {
      makeHealthy(api)
      api.apply(sliceTriggeredAgo(3600), oneIngress('tea', 'tea', {}, 'good-tls'))
      await beforeStart?.(place.netns)
      return configure(name, place.dir)
    },
  })
  return { ...daemons[name], name, netns, dir, close }
}

function configure(name: RunningName, dir: string): readonly string[] {
  const edit = (file: string, change: (text: string) => string): void =>
    writeFileSync(join(dir, file), change(readFileSync(join(dir, file), 'utf8')))
  if (name === 'ingress-ts') return ['--v=2']
  if (name === 'kube-proxy-ts') {
    const periods = { minSyncPeriod: '100ms', syncPeriod: '2s' }
    edit('kube-proxy.json', (text) => JSON.stringify({ ...JSON.parse(text), iptables: periods, nftables: periods }))
    return []
  }
  for (const [file, text] of Object.entries({
    zone: zoneFile,
    hosts: '192.0.2.7 one.hosts.test\n',
    'bug.mjs': extension,
  }))
    writeFileSync(join(dir, file), text)
  const files = `file ${dir}/zone zone.test {\n reload 1s\n }\n hosts ${dir}/hosts hosts.test {\n reload 1s\n }`
  edit('Corefile', (text) =>
    text
      .replace('reload\n', `reload 2s 1s\n buggy\n ${files}\n`)
      .replace('127.0.0.1:5353', '127.0.0.1:5353 {\n max_concurrent 3\n }'),
  )
  return ['-extension', join(dir, 'bug.mjs')]
}

/** Removes the objects of `runningObjects` that are broken on purpose, or have a certificate. */
export function makeHealthy(api: MiniApiServer): void {
  for (const { metadata } of api.list('Ingress'))
    if (metadata?.name !== 'users') api.delete('Ingress', metadata?.name ?? '', 'shop')
  api.put(settingsWith({}))
  api.delete('Service', 'local', 'shop')
}

export function settingsWith(data: Readonly<Record<string, string>>): KubeObject {
  const snippets = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }
  const metadata = { name: 'controller', namespace: 'ingress' }
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { ...snippets, ...data } } as KubeObject
}

export function pairFor(days: number): ReturnType<typeof makePair> {
  return makePair('tea.example.org', undefined, days)
}

let changes = 0

/** The EndpointSlice of `shop/tea`, with a terminating endpoint that differs from that of the previous call. */
export function sliceTriggeredAgo(seconds: number): KubeObject {
  const conditions = { ready: false, serving: true, terminating: true }
  const slice = endpointSlice('shop/tea', [
    backendAddress,
    { addresses: [`10.20.4.${1 + (changes++ % 200)}`], conditions },
  ])
  const annotations = {
    'endpoints.kubernetes.io/last-change-trigger-time': new Date(Date.now() - seconds * 1000).toISOString(),
  }
  return { ...slice, metadata: { ...slice.metadata, annotations } }
}

/** The kernel lets nobody else change a table that a running process owns. The table goes when that process stops. */
export async function lockTable(netns: Netns, table: string): Promise<RunningProgram> {
  const owner = netns.start({ program: 'nft', args: ['-i'] })
  owner.write(`add table ip ${table}; delete table ip ${table}; add table ip ${table} { flags owner; }\n`)
  await owner.waitUntil(async () => /flags owner/.test((await netns.run('nft', ['list', 'table', 'ip', table])).stdout))
  return owner
}
