// Applications work behind real nginx as they do on a direct connection. The table is in lab/transparency/exchanges.ts.

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { openLab } from './lab/open-lab.ts'
import { cookieCases } from './lab/transparency/cookie-cases.ts'
import { generatedCases } from './lab/transparency/generated-cases.ts'
import { ingressCases } from './lab/transparency/ingress-cases.ts'
import { phpFpm } from './lab/transparency/php.ts'
import { protocolCases } from './lab/transparency/protocol-cases.ts'
import { routeCases } from './lab/transparency/route-cases.ts'

describe.skipIf(whyNoIngress('gunicorn') !== undefined || phpFpm === undefined).each([true, false])(
  'with Lua %s',
  (hasLua) => {
    let lab: Awaited<ReturnType<typeof openLab>>
    beforeAll(async () => {
      lab = await openLab('transparency', [`--dynamic=${hasLua}`, '--allow-unsafe-snippet-directives'])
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

    const cases = {
      ...(hasLua && routeCases),
      ...ingressCases,
      ...protocolCases,
      ...generatedCases,
      ...(hasLua && cookieCases),
    }
    it.each(Object.keys(cases))('%s', (name) => lab.run(name, hasLua))
  },
)
