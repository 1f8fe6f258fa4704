// A tenant creates generated objects while a second namespace must stay served: see lab/boundary.ts.
// KUBEWIRE_FUZZ_SECONDS=1800 makes it long, and KUBEWIRE_SEED picks other objects.

import { expect, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { openLab } from './lab/open-lab.ts'

const seconds = Number(process.env['KUBEWIRE_FUZZ_SECONDS'] ?? 0)
const seed = Number(process.env['KUBEWIRE_SEED'] ?? 1)

it.skipIf(whyNoIngress() !== undefined)(
  'nothing that one namespace creates harms another',
  async () => {
    const lab = await openLab('boundary')
    const result = await lab.run('boundary', { seed, seconds }).finally(lab.close)
    console.log(JSON.stringify(result))
    expect(result.invalidObjects).toBeLessThan(result.objects / 4)
    expect(result.victimRequests).toBeGreaterThan(result.rounds)
  },
  (seconds + 400) * 1000,
)
