// Tests `minimal` on a reply that has its own OPT record, as upstream replies do.

import { expect, it } from 'vitest'
import { testServer } from '../fixtures/ask-corefile.ts'
import { queryOf } from '../message/query.ts'
import { addressRecord } from '../message/record.ts'
import { rcode, rrType } from '../message/record-types.ts'
import { emptyReply } from '../message/reply.ts'

const query = queryOf('a.example.', rrType.A)

it.each([
  ['removes the upstream OPT record from a positive answer', rcode.NOERROR, undefined],
  ['keeps the upstream OPT record in a SERVFAIL', rcode.SERVFAIL, []],
] as const)('%s', async (_name, code, options) => {
  const answer = [addressRecord('a.example.', 5, '192.0.2.1')]
  const reply = { ...emptyReply, rcode: code, answer, ednsOptions: [], saysDnssecOk: true, ednsSize: 1232 }
  const server = testServer('.:53 {\nminimal\nforward . 192.0.2.53\n}', {
    ports: { exchange: (_upstream, question) => Promise.resolve({ kind: 'reply', reply, question }) },
  })
  const outcome = await server.listeners[0]?.answer(query)
  expect(outcome?.kind === 'reply' ? outcome.reply.ednsOptions : 'no reply').toEqual(options)
})
