// Damaged and unusual PEM. The scenarios are in lab/key-material.ts.

import { afterAll, beforeAll, describe, it } from 'vitest'
import { whyNoNetns } from '../harness/netns.ts'
import { keyMaterialScenarios } from './lab/key-material.ts'
import { openLab } from './lab/open-lab.ts'

describe.skipIf(whyNoNetns() !== undefined)('key material', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('pem', ['--default-ssl-certificate=victim/default'])
  })
  afterAll(() => lab?.close())

  it.each(Object.keys(keyMaterialScenarios))('%s', (name) => lab.run(name))
})
