import { WatchError } from '@kubewire/informer'
import { expect, it, vi } from 'vitest'
import { recordEvent } from './events.ts'

const event = {
  type: 'Normal',
  reason: 'Starting',
  action: 'Start',
  note: '',
  regarding: { kind: 'Node', name: 'a.b' },
}

it('sends a generateName that is a DNS subdomain, apart from a trailing dash', async () => {
  const request = vi.fn(async () => {})
  await recordEvent({ request }, 'a.b', event, 0, {})
  expect(request.mock.calls[0][0].body.metadata.generateName).toBe('a.b-')
})

it.each([
  ['gives a Node its name as UID', event.regarding, { apiVersion: 'v1', kind: 'Node', name: 'a.b', uid: 'a.b' }],
  [
    'refers to a Service without a UID or other fields',
    { kind: 'Service', namespace: 'shop', name: 'web', port: 32_100 },
    { apiVersion: 'v1', kind: 'Service', namespace: 'shop', name: 'web' },
  ],
])('%s', async (_, regarding, expected) => {
  const request = vi.fn(async () => {})
  await recordEvent({ request }, 'a.b', { ...event, regarding }, 0, {})
  expect(request.mock.calls[0][0].body.regarding).toEqual(expected)
})

it.each([
  ['warns if the API server finds an Event invalid', { status: { code: 422 } }, 1],
  ['does not warn if Events are forbidden', { status: { code: 403 } }, 0],
  ['does not warn if the API server is unreachable', {}, 0],
])('%s', async (_, fields, warnings) => {
  const error = new WatchError({ code: 'INF_CONNECT', step: 'request', message: 'failed', ...fields })
  const log = { warn: vi.fn(), debug: vi.fn() }
  await recordEvent({ request: () => Promise.reject(error) }, 'a.b', event, 0, log)
  expect(log.warn).toHaveBeenCalledTimes(warnings)
})
