// No reload, snippet or extension takes the controller down. The scenarios are in lab/outages.ts.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, it } from 'vitest'
import { makePair } from '../deploy/canaries.ts'
import { whyNoIngress } from '../harness/guards.ts'
import { openLab } from './lab/open-lab.ts'
import { extensionText, outageScenarios } from './lab/outages.ts'

describe.skipIf(whyNoIngress() !== undefined)('with a memory limit, the webhook and an extension', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  let dir: string
  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'kubewire-outages-'))
    for (const [name, text] of Object.entries({ ...makePair('localhost'), 'docs.mjs': extensionText }))
      writeFileSync(join(dir, name), text)
    const flags = [
      `--extension=${dir}/docs.mjs`,
      '--validating-webhook=127.0.0.1:8443',
      `--validating-webhook-certificate=${dir}/cert`,
      `--validating-webhook-key=${dir}/key`,
    ]
    // This limit leaves old workers no budget.
    const limit = `process.constrainedMemory=()=>${32 * 2 ** 20}`
    lab = await openLab('outages', flags, { NODE_OPTIONS: `--import=data:text/javascript,${limit}` })
  })
  afterAll(async () => {
    await lab?.close()
    rmSync(dir, { recursive: true })
  })

  it.each(Object.keys(outageScenarios))('%s', (name) => lab.run(name))
})
