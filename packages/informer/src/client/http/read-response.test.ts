import { Readable } from 'node:stream'
import { expect, it, vi } from 'vitest'
import { readStatus, readWarnings } from './read-response.ts'

const response = (chunks, headers = {}) => ({
  statusCode: 503,
  headers,
  body: Readable.from(chunks.map((text) => Buffer.from(text))),
  cancel: vi.fn(),
})
const json = { 'content-type': 'application/json' }

it('reads only the start of a huge error page, and frees its stream', async () => {
  const huge = response(Array(100).fill('x'.repeat(40_000)))
  expect(await readStatus(huge, 0)).toEqual({ code: 503, message: 'x'.repeat(200) })
  expect([huge.body.readableEnded, huge.cancel.mock.calls.length]).toEqual([false, 1])
})

it.each([
  ['a Status in two chunks', ['{"message":', '"später"}'], json, { message: 'später' }],
  ['a truncated Status as text', ['{"mess'], json, { message: '{"mess' }],
  ['JSON without a JSON content type as text', [' {"message":"a"}\n'], {}, { message: '{"message":"a"}' }],
  [
    'the retry delay from the header if that is longer',
    ['{"details":{"retryAfterSeconds":2}}'],
    { ...json, 'retry-after': '5' },
    { retryAfterSeconds: 5 },
  ],
  [
    'the retry delay from the body if that is longer',
    ['{"details":{"retryAfterSeconds":9}}'],
    { ...json, 'retry-after': '5' },
    { retryAfterSeconds: 9 },
  ],
])('reads %s', async (_, chunks, headers, status) => {
  expect(await readStatus(response(chunks, headers), 0)).toMatchObject({ code: 503, ...status })
})

it('decodes Warning headers with code 299 as UTF-8, and ignores other codes', () => {
  const warning = Buffer.from('299 - "größe \\"a\\"", 110 cache "stale", 299 api.test "b"').toString('latin1')
  expect(readWarnings({ headers: { warning } })).toEqual(['größe "a"', 'b'])
})
