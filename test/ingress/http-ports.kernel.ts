// No client of the health or webhook port takes much memory, or locks out the kubelet, Prometheus or the API server.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ingress } from '@kubewire/kube-model/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { makePair } from '../deploy/canaries.ts'
import { bodyLoads, commonLoads, flood, imitateMemoryLimit, watchGrowth } from '../harness/flood.ts'
import { whyNoIngress } from '../harness/guards.ts'
import { startWorld } from './world.ts'

const urls = {
  metrics: 'http://127.0.0.1:10254/metrics',
  health: 'http://127.0.0.1:10254/healthz',
  webhook: 'https://127.0.0.1:8443/networking/v1/ingresses',
}

const namesOf = (prefix, length) => Array.from({ length }, (_, i) => `${prefix}-${i}`)
const base64 = (text) => Buffer.from(text).toString('base64')

describe.skipIf(whyNoIngress() !== undefined)('under 256Mi', () => {
  let world: Awaited<ReturnType<typeof startWorld>>
  let dir: string
  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'kubewire-http-ports-'))
    const pair = makePair('localhost')
    const data = { 'tls.crt': base64(pair.cert), 'tls.key': base64(pair.key) }
    for (const [name, text] of Object.entries(pair)) writeFileSync(join(dir, name), text)
    world = await startWorld({
      label: 'http-ports',
      objects: ['real-0'].map((name) => ({
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { namespace: 'shop', name },
        data,
      })),
      flags: [
        '--watch-ingress-without-class',
        '--validating-webhook=127.0.0.1:8443',
        `--validating-webhook-certificate=${dir}/cert`,
        `--validating-webhook-key=${dir}/key`,
      ],
      // The image's setting for the young generation.
      env: { NODE_OPTIONS: `--max-semi-space-size=2 ${imitateMemoryLimit(256)}` },
    })
  })
  afterAll(async () => {
    await world?.close()
    rmSync(dir, { recursive: true })
  })

  /** A host that no `tls` entry lists is compared with every Secret. */
  async function review(secretNames, hosts = ['unlisted.test']) {
    const tls = secretNames.map((secretName) => ({ secretName, hosts: [`${secretName}.test`] }))
    const object = ingress('shop/front', { tls, rules: hosts.map((host) => ({ host })) })
    object.metadata.uid = '0b7d3e80-0000-4000-8000-000000000001'
    const input = JSON.stringify({
      request: { uid: 'u', kind: { group: 'networking.k8s.io', kind: 'Ingress' }, object },
    })
    return JSON.parse(await world.netns.mustRun('curl', ['-skf', '--data-binary', '@-', urls.webhook], { input }))
      .response
  }

  it('the webhook finds a Secret that no served Ingress uses, and warns of a missing one', async () => {
    const { allowed, warnings } = await review(['real-0', 'absent'], ['real-0.test', 'absent.test'])
    expect([allowed, warnings.filter((text) => text.includes('does not exist'))]).toEqual([
      true,
      [expect.stringContaining('absent')],
    ])
  })

  it('the webhook keeps nothing of reviews that name 60,000 made-up Secrets', async () => {
    const grownMiB = watchGrowth([world.daemon.pid])
    for (const prefix of 'abcd') expect((await review(namesOf(prefix, 15_000))).allowed).toBe(true)
    expect(grownMiB()).toBeLessThan(100)
  })

  it.each([
    ...commonLoads.map((load) => ['metrics', load]),
    ['health', '250 connections of 30 pipelined requests'],
    ...[...commonLoads, ...bodyLoads, 'bodies of empty JSON objects'].map((load) => ['webhook', load]),
  ])('%s serves others during %s', async (port, load) => {
    const options = { load, url: urls[port], probes: Object.values(urls), bodyBytes: 9_000_000 }
    const { statuses, grownMiB } = await flood([world.daemon.pid], options, world.netns)
    // The webhook's probe has no review.
    expect(statuses).toEqual([200, 200, 400])
    expect(grownMiB).toBeLessThan(100)
  })
})
