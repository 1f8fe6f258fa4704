import { expect, it } from 'vitest'
import { diagnoseResponseLimits } from './diagnose-limits.ts'

const answer = (status, headerBytes = 100) => ({ outcome: 'answered', status, headerBytes })
const usual = { headerBytes: 4096, readSeconds: 60 }
const short = { ...usual, readSeconds: 2 }

it.each([
  ['502 for headers above the buffer', answer(502), answer(200, 4097), usual, 'proxy-buffer-size'],
  ['502 for headers that fit', answer(502), answer(200, 4096), usual, undefined],
  ['403 for large headers', answer(403), answer(200, 9000), usual, undefined],
  ["the backend's own 502", answer(502), answer(502, 9000), usual, undefined],
  ['502 of a controller that is not simulated', answer(502), answer(200, 9000), undefined, undefined],
  ['504 under a short timeout', answer(504), answer(200), short, 'proxy-read-timeout'],
  ['silence under a short timeout', { outcome: 'silent' }, answer(200), short, 'proxy-read-timeout'],
  ['504 under a timeout as long as the probe waits', answer(504), answer(200), { ...usual, readSeconds: 6 }, undefined],
  ['403 under a short timeout', answer(403), answer(200), short, undefined],
])('the limit behind %s', (_, seen, reply, limits, annotation) => {
  const hop = diagnoseResponseLimits('the controller', { kind: 'Ingress', name: 'shop' }, seen, { reply, limits })
  expect(hop?.cause.field).toEqual(annotation && expect.stringContaining(annotation))
})
