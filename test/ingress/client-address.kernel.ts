// The client's address on every way in, on real nginx. The table is in lab/client-address.ts.

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { waysIn } from './lab/client-address.ts'
import { peerCases } from './lab/gateway-peers.ts'
import { openLab } from './lab/open-lab.ts'

describe.skipIf(whyNoIngress() !== undefined).each([true, false])('with SSL passthrough %s', (hasPassthrough) => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('client-address', [`--enable-ssl-passthrough=${hasPassthrough}`])
    await lab.run('prepareWaysIn', hasPassthrough)
  })
  afterAll(() => lab?.close())

  if (hasPassthrough)
    it('a request for a passthrough host on the connection of another gets 421', async () => {
      expect(await lab.run('reusedConnection')).toEqual([421, 421, 421])
    })
  else it("a mistake in a Gateway's parameters gives its hosts to no other route", () => lab.run('rejectedGateway'))

  it.each(Object.keys(waysIn))('access rules and backends see the client behind %s', async (name) => {
    expect(await lab.run('wayIn', name)).toEqual([])
  })

  it.each(Object.keys(peerCases))("a header on a Gateway's own address, with %s", async (name) => {
    expect(await lab.run('forgedHeader', [name, hasPassthrough])).toEqual([])
  })

  if (!hasPassthrough)
    it('a new list closes the session of a peer that it denies, whatever its header', () => lab.run('forgedSession'))
})
