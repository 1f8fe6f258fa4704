// No valid Gateway API object stops a reload or a start of real nginx. The cases are in lab/gateway-extremes.ts.

import { afterEach, beforeEach, describe, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { extremeCases, extremeSetups } from './lab/gateway-extremes.ts'
import { openLab } from './lab/open-lab.ts'

describe.skipIf(whyNoIngress() !== undefined).each(Object.keys(extremeSetups))('with %s', (setup) => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeEach(async () => {
    lab = await openLab('extremes', ['--enable-ssl-passthrough'])
  })
  afterEach(() => lab?.close())

  // The other setups change only server names and snippets.
  const names = Object.keys(extremeCases).filter((name) => setup === 'the defaults' || /hostnames|listeners/.test(name))
  it.each(names)('nginx reloads and starts with extreme %s', (name) => lab.run('extremeValues', [name, setup]))
})
