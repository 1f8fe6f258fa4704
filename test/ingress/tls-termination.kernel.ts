// TLS listeners in the mode Terminate. The scenarios are in lab/tls-termination.ts.

import { mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { openLab } from './lab/open-lab.ts'
import { terminationScenarios, terminationScenariosWithNjs } from './lab/tls-termination.ts'

const installed = '/usr/lib/nginx/modules'

describe.skipIf(whyNoIngress('redis-server', 'redis-cli') !== undefined).each(['with', 'without'])(
  'a terminating listener %s njs',
  (variant) => {
    const hasNjs = variant === 'with'
    let lab: Awaited<ReturnType<typeof openLab>>
    let modules: string
    beforeAll(async () => {
      modules = mkdtempSync(join(tmpdir(), 'kw-modules-'))
      for (const name of readdirSync(installed))
        if (hasNjs || !name.includes('_js_')) symlinkSync(join(installed, name), join(modules, name))
      // Unprivileged workers must be able to read the keys and reach the sockets.
      lab = await openLab('termination', [`--nginx-modules-directory=${modules}`, '--nginx-user=www-data'])
    })
    afterAll(async () => {
      await lab?.close()
      rmSync(modules, { recursive: true })
    })

    const scenarios = { ...terminationScenarios, ...(hasNjs && terminationScenariosWithNjs) }
    it.each(Object.keys(scenarios))('%s', (name) => lab.run(name), 150_000)
  },
)
