// No client of the health or webhook port takes much memory, or locks out the kubelet, Prometheus or the API server.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { makePair } from '../deploy/canaries.ts'
import { bodyLoads, commonLoads, flood } from '../harness/flood.ts'
import { whyNoIngress } from '../harness/guards.ts'
import { startWorld } from './world.ts'

const urls = {
  metrics: 'http://127.0.0.1:10254/metrics',
  health: 'http://127.0.0.1:10254/healthz',
  webhook: 'https://127.0.0.1:8443/networking/v1/ingresses',
}

describe.skipIf(whyNoIngress() !== undefined)('under 256Mi', () => {
  let world: Awaited<ReturnType<typeof startWorld>>
  let dir: string
  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'kubewire-http-ports-'))
    for (const [name, text] of Object.entries(makePair('localhost'))) writeFileSync(join(dir, name), text)
    const limit = `process.constrainedMemory=()=>${256 * 2 ** 20}`
    world = await startWorld({
      label: 'http-ports',
      objects: [],
      flags: [
        '--validating-webhook=127.0.0.1:8443',
        `--validating-webhook-certificate=${dir}/cert`,
        `--validating-webhook-key=${dir}/key`,
      ],
      // The image's setting for the young generation.
      env: { NODE_OPTIONS: `--max-semi-space-size=2 --import=data:text/javascript,${limit}` },
    })
  })
  afterAll(async () => {
    await world?.close()
    rmSync(dir, { recursive: true })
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
