// Applications work behind real nginx as they do on a direct connection. The table is in lab/transparency/exchanges.ts.

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { openLab } from './lab/open-lab.ts'
import { ingressCases } from './lab/transparency/ingress-cases.ts'
import { routeCases } from './lab/transparency/route-cases.ts'

describe.skipIf(whyNoIngress('gunicorn') !== undefined).each([true, false])('with Lua %s', (hasLua) => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('transparency', [`--dynamic=${hasLua}`])
    await lab.run('prepareTransparency', hasLua)
  })
  afterAll(() => lab?.close())

  describe.each([false, true])('and upstream keep-alive %s', (isOn) => {
    beforeAll(() => lab.run('setUpstreamKeepalive', isOn))

    it('each client and backend protocol gives the result of a direct connection', async () => {
      expect(await lab.run('compareWithDirect', hasLua)).toEqual([])
    })
    it('any two protocols can alternate on one address', () => lab.run('alternateProtocols', hasLua))
    it(`backend connections are ${isOn ? 'reused' : 'closed'}`, () => lab.run('checkConnectionReuse', [hasLua, isOn]))
  })

  it.each(Object.keys({ ...(hasLua && routeCases), ...ingressCases }))('%s', (name) => lab.run(name, hasLua))
})
