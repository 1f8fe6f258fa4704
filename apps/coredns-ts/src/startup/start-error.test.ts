import { expect, it } from 'vitest'
import { describeStartError } from './start-error.ts'

it.each([
  ['bind', 'EACCES', /^failed: .*NET_BIND_SERVICE/],
  ['open', 'EACCES', /^failed$/],
  ['bind', 'EMFILE', /^failed$/],
])('when %s fails with %s, the message matches %s', (syscall, code, expected) => {
  expect(describeStartError(Object.assign(new Error('failed'), { syscall, code }))).toMatch(expected)
})
