// coredns-ts beside CoreDNS, in front of upstreams that fail. `pnpm differential upstreams` takes more seeds.

import { expect, it } from 'vitest'
import { compareSchedules } from '../differential/upstreams/run.ts'
import { scheduleOf } from '../differential/upstreams/schedule.ts'
import { whyNoOriginals } from '../harness/api-server.ts'

/** Between them: each transport, outages with one to three upstreams, garbage, `serve_stale` and `prefetch`. */
const seeds = [5, 8, 13, 15, 20, 21, 29, 30, 133]

it.skipIf(whyNoOriginals('coredns') !== undefined)(
  'gives the responses of CoreDNS after as many timeouts, and sends the same queries',
  { timeout: 600_000 },
  async () => {
    expect((await compareSchedules(seeds.map(scheduleOf))).join('\n')).toBe('')
  },
)
