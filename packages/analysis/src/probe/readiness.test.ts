import { parseIp } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import { diagnoseReadiness, findFailingReadinessProbe } from './readiness.ts'

const running = { ready: false, started: true, state: { running: {} } }

/** A Pod with a ready sidecar before the container with this probe. */
function podWith(readinessProbe, status = running) {
  const containers = [
    { name: 'sidecar', readinessProbe: { tcpSocket: { port: 1 } } },
    {
      name: 'web',
      ports: [
        { name: 'admin', containerPort: 9000 },
        { name: 'http', containerPort: 8080 },
      ],
      readinessProbe,
    },
  ]
  const containerStatuses = [
    { ...running, name: 'sidecar', ready: true },
    { ...status, name: 'web' },
  ]
  return {
    ref: { kind: 'Pod', namespace: 'shop', name: 'web' },
    spec: { containers },
    object: { status: { containerStatuses } },
  }
}

const of = (probe, status = running) => findFailingReadinessProbe(podWith(probe, status), parseIp('10.1.0.5'))
const get = (more = {}) => ({ httpGet: { port: 8080, path: '/ready', ...more } })

describe('the request of a readiness probe', () => {
  it.each([
    [{}, { kind: 'http', address: '10.1.0.5', port: 8080, hostHeader: '10.1.0.5:8080', path: '/ready' }],
    [{ port: 'http' }, { port: 8080 }],
    [{ scheme: 'HTTPS' }, { kind: 'https' }],
    [{ httpHeaders: [{ name: 'Host', value: 'shop.test' }] }, { hostHeader: 'shop.test' }],
  ])('is repeated for a GET with %j', (more, check) => {
    expect(of(get(more))).toMatchObject({ fieldPath: 'spec.containers[1].readinessProbe', check })
  })

  it.each([
    { tcpSocket: { port: 8080 } },
    { grpc: { port: 8080 } },
    get({ httpHeaders: [{ name: 'Authorization', value: 'a' }] }),
    get({ httpHeaders: [{ name: 'X-Forwarded-Host', value: 'a' }] }),
  ])('is not sent for %j', (probe) => {
    expect(of(probe)).toMatchObject({ port: 8080, check: undefined })
  })

  it.each([
    ['names another host', get({ host: 'other.test' }), running],
    ['names a port that the Pod lacks', get({ port: 'none' }), running],
    ['runs a command', { exec: { command: ['true'] } }, running],
    ['waits for the startup probe', get(), { ...running, started: false }],
    ['is of a container that does not run', get(), { ...running, state: { waiting: {} } }],
  ])('is not looked at if it %s', (_, probe, status) => {
    expect(of(probe, status)).toBeUndefined()
  })
})

describe('the verdict', () => {
  const tcp = (port) => ({ port, protocol: 'TCP' })
  const answer = (status) => ({ outcome: 'answered', status })

  it.each([
    ['only another port listens', [tcp(80)], undefined, 'fails'],
    ['only UDP listens', [{ port: 8080, protocol: 'UDP' }], undefined, 'fails'],
    ['the port listens, and nothing was asked', [tcp(80), tcp(8080)], undefined, undefined],
    ['the request gets 404', undefined, answer(404), 'fails'],
    ['the request gets no answer', undefined, { outcome: 'silent' }, 'fails'],
    ['the request gets 200 on loopback', undefined, answer(200), 'unknown'],
  ])('if %s', (_, sockets, reply, verdict) => {
    expect(diagnoseReadiness(podWith(get()), of(get()), sockets, reply)?.verdict).toBe(verdict)
  })
})
