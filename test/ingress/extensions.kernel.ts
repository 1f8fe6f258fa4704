// No mistake or exception in an extension removes a protection. The scenarios are in lab/extensions.ts.

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { extensionHostScenarios } from './lab/extensions.ts'
import { openLab } from './lab/open-lab.ts'

describe.skipIf(whyNoIngress() !== undefined)('with an extension that protects paths and hosts', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('extensions')
  })
  afterAll(() => lab?.close())

  it.each([
    ['an async default export', '403', 'ECONNREFUSED'],
    ['an async resolve', '403', 'ECONNREFUSED'],
    ['an async render', '403', 'ECONNREFUSED'],
    ['a transform that rejects', '403', 'ECONNREFUSED'],
    ['a module that never loads', '403', 'ECONNREFUSED'],
    ['a parser that rejects', '503', '503'],
    ['an unknown section', '503', '503'],
    ['a directive without at', '503', '503'],
  ])('%s is logged, and a protected path gets %s after a reload and %s in a new Pod', async (name, ...answers) => {
    expect(await lab.run('makes a mistake in the extension', name)).toEqual(answers)
  })

  it.each(Object.keys(extensionHostScenarios))('%s', (name) => lab.run(name))
})
