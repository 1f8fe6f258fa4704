// An optimisation never changes behaviour: dynamic routing, server blocks, and server blocks without hoisted defaults give
// the same responses on a real nginx. KUBEWIRE_SEEDS=1-100 runs more clusters.

import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { bundleDaemon } from '../harness/daemon.ts'
import { whyNoIngress } from '../harness/guards.ts'
import { createNetns } from '../harness/netns.ts'

const [first = 1, last = first] = (process.env['KUBEWIRE_SEEDS'] ?? '1-3').split('-').map(Number)
const seeds = Array.from({ length: last - first + 1 }, (_, at) => String(first + at))
const timeoutMs = 120_000 * seeds.length

it.skipIf(whyNoIngress() !== undefined)(
  'all forms of the configuration respond alike',
  { timeout: timeoutMs },
  async () => {
    const netns = await createNetns('forms')
    const dir = mkdtempSync(join(tmpdir(), 'kubewire-forms-'))
    onTestFinished(async () => {
      await netns.close()
      rmSync(dir, { recursive: true })
    })
    const output = join(dir, 'responses.json')
    await netns.mustRun(
      process.execPath,
      [await bundleDaemon('test/ingress/forms-inside.ts'), await bundleDaemon('ingress-ts'), output, ...seeds],
      { timeoutMs },
    )
    const responses = JSON.parse(readFileSync(output, 'utf8'))
    expect(responses.unhoisted.filter(({ status }) => status === 200).length).toBeGreaterThan(5 * seeds.length)
    for (const [at, wanted] of responses.unhoisted.entries()) {
      for (const form of ['data', 'static'].filter((one) => !isDeepStrictEqual(responses[one][at], wanted))) {
        expect
          .soft(responses[form][at], `${form}, seed ${wanted.seed}: ${JSON.stringify(wanted.request)}`)
          .toEqual(wanted)
      }
    }
  },
)
