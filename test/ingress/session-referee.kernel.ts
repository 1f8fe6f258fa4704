// Real nginx referees which sessions stay and which end: see lab/session-referee.ts. KUBEWIRE_FUZZ_SECONDS=300 makes it long,
// KUBEWIRE_SEED picks other edits, and KUBEWIRE_RELEASE names a commit to referee in place of this controller.

import { expect, it, onTestFinished } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { bundleRelease } from './bundle-release.ts'
import { openLab } from './lab/open-lab.ts'

const seconds = Number(process.env['KUBEWIRE_FUZZ_SECONDS'] ?? 0)
const seed = Number(process.env['KUBEWIRE_SEED'] ?? 1)
const release = process.env['KUBEWIRE_RELEASE']

it.skipIf(whyNoIngress() !== undefined)(
  'a session stays exactly if its client still reaches its Service',
  async () => {
    const lab = await openLab('referee', ['--enable-ssl-passthrough'])
    onTestFinished(lab.close)
    await lab.run('prepareSessions')
    const file = release && (await bundleRelease(release))
    const counts = await lab.run('sessionReferee', { seed, seconds, rounds: 4, file })
    if (seconds > 0) console.log({ seed, ...counts })
    expect(Math.min(counts.stayed, counts.ended)).toBeGreaterThan(20)
  },
  300_000 + 1000 * seconds,
)
