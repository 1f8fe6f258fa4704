// The work after which `pnpm bench:start` measures memory. It is the same for a daemon and for its peer.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { KubeObject } from '@kubewire/kube-model'
import type { Netns } from '../../test/harness/netns.ts'
import { pollUntil } from '../../test/harness/poll.ts'
import { probe, probeAddresses, probeIngress, probeSlices } from './objects.ts'

export interface LoadScene {
  readonly netns: Netns
  readonly dir: string
  readonly last: { readonly service: string }
  /** Returns the address of the probe's endpoint that the program leads to now. */
  ask(): Promise<string>
  /** Replaces an object on the API server. */
  replace(object: KubeObject): Promise<void>
}

export type FixedLoad = (scene: LoadScene) => Promise<void>

/** 120,000 queries at 10,000 a second: in turn for a Service, and for one of 10,000 external names with its search list. */
export const sendQueries: FixedLoad = async ({ netns, dir, last }) => {
  const suffixes = ['.bench.svc.cluster.local', '.svc.cluster.local', '.cluster.local', '']
  const names = Array.from({ length: 10_000 }, (_, i) => [
    last.service,
    probe.name,
    ...suffixes.map((suffix) => `n${i}.example.org${suffix}`),
  ])
  const file = join(dir, 'queries')
  writeFileSync(file, names.flatMap((lookup) => lookup.map((name) => `${name} A\n`)).join(''))
  const report = await netns.mustRun('dnsperf', ['-s', '127.0.0.1', '-d', file, '-n', '2', '-Q', '10000'], {
    timeoutMs: 300_000,
  })
  const answered = Number(/Queries completed: +(\d+)/.exec(report)?.[1])
  if (!(answered > 119_000) || report.includes('SERVFAIL'))
    throw new Error(`expected answers to all queries: ${report}`)
}

/** 200 changes of an endpoint, each of which is awaited. */
export const changeEndpoints: FixedLoad = async (scene) => {
  for (let change = 1; change <= 200; change++) {
    const address = probeAddresses[change % 2] ?? ''
    for (const slice of probeSlices(address)) await scene.replace(slice)
    await pollUntil(scene.ask, address, { limitMs: 60_000 })
  }
}

/** The changes of an endpoint, and then 16 reloads with 1,000 requests after each. */
export const reloadAndRequest: FixedLoad = async (scene) => {
  const curl = (...words: readonly string[]): Promise<string> => scene.netns.mustRun('curl', ['-s', ...words])
  const countReloads = async (): Promise<number> => JSON.parse(await curl('http://127.0.0.1:10254/syncz')).reloads
  await changeEndpoints(scene)
  for (let reload = 1; reload <= 16; reload++) {
    const before = await countReloads()
    await scene.replace(probeIngress({ 'nginx.ingress.kubernetes.io/proxy-body-size': `${reload + 1}m` }))
    await pollUntil(countReloads, before + 1, { limitMs: 60_000 })
    await curl('-f', '-H', `Host: ${probe.host}`, 'http://127.0.0.1/[1-1000]')
  }
  await scene.replace(probeIngress())
}
