// The second nginx, which serves TCP and UDP. The scenarios are in lab/stream-nginx.ts.

import { mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { openLab } from './lab/open-lab.ts'
import { streamNginxScenarios } from './lab/stream-nginx.ts'

describe.skipIf(whyNoIngress() !== undefined)('the nginx for streams', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('stream-nginx')
  })
  afterAll(() => lab?.close())

  it.each(Object.keys(streamNginxScenarios))('%s', (name) => lab.run(name), 150_000)

  it('follows endpoints without a reload under --dynamic=false', async () => {
    expect(await lab.run('servesStreams', ['--dynamic=false'])).toEqual({ http: 1, streams: 1 })
  }, 150_000)

  it('follows endpoints with reloads of its own where njs is not installed', async () => {
    const [installed, modules] = ['/usr/lib/nginx/modules', mkdtempSync(join(tmpdir(), 'kw-modules-'))]
    onTestFinished(() => rmSync(modules, { recursive: true }))
    for (const name of readdirSync(installed))
      if (!name.includes('_js_')) symlinkSync(join(installed, name), join(modules, name))
    expect(await lab.run('servesStreams', [`--nginx-modules-directory=${modules}`])).toEqual({ http: 1, streams: 3 })
  }, 150_000)
})
