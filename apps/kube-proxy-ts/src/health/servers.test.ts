import { Server } from 'node:net'
import { createLog, fakeClock } from '@kubewire/daemon-kit'
import { withDefaults } from '@kubewire/iptables-gen/config'
import { splitHostPort } from '@kubewire/iptables-gen/internal'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createProxyMetrics } from '../metrics/metrics.ts'
import { initialHealth } from './proxy-health.ts'
import { listenUntilBound, serveHealth, serveMetrics } from './servers.ts'

const options = (address: string) => ({
  configuration: withDefaults(
    new Map([
      ['healthzBindAddress', address],
      ['metricsBindAddress', address],
    ]),
  ),
  processInfo: { flags: new Map([['v', '0']]), startMs: 0, version: '1.37.2', runtime: 'test' },
  metrics: createProxyMetrics(['IPv4']),
  clock: fakeClock(),
  wallMs: () => Date.parse('2026-01-01T00:00:00Z'),
  log: createLog({ format: 'json', write: () => {} }),
  health: () => initialHealth,
  hasSynced: () => false,
  isNodeEligible: () => false,
})

describe('the health and metrics servers', () => {
  it.each([
    ['127.0.0.1:10249', { address: '127.0.0.1', port: 10_249 }],
    ['[::1]:10249', { address: '::1', port: 10_249 }],
  ])('split the bind address %s into host and port', (text, wanted) => expect(splitHostPort(text)).toEqual(wanted))

  it('return 503 on /healthz and 200 on /livez when the node is not eligible', async () => {
    const server = await serveHealth(options('127.0.0.1:0'))
    const base = `http://127.0.0.1:${server.port}`
    const [healthz, livez] = [await fetch(`${base}/healthz`), await fetch(`${base}/livez`)]
    expect([healthz.status, livez.status]).toEqual([503, 200])
    const currentTime = '2026-01-01T00:00:00Z'
    expect(await healthz.json()).toMatchObject({ nodeEligible: false, healthy: true, currentTime })
    await server.close()
  })

  it.each([
    [false, 503],
    [true, 200],
  ])('pass /healthz?synced only after a successful sync (hasSynced: %s)', async (hasSynced, status) => {
    const server = await serveHealth({
      ...options('127.0.0.1:0'),
      isNodeEligible: () => true,
      hasSynced: () => hasSynced,
    })
    const url = `http://127.0.0.1:${server.port}/healthz`
    expect([(await fetch(`${url}?synced`)).status, (await fetch(url)).status]).toEqual([status, 200])
    await server.close()
  })

  it('serve /proxyMode, /configz, /metrics and the debugging endpoints', async () => {
    const server = await serveMetrics(options('127.0.0.1:0'))
    const text = async (path: string) => (await fetch(`http://127.0.0.1:${server.port}${path}`)).text()
    expect(await text('/proxyMode')).toBe('iptables')
    expect(await text('/healthz')).toBe('ok')
    expect(await text('/metrics/slis')).toContain('healthchecks_total{name="ping",status="success",type="healthz"} 1')
    expect(await text('/healthz?verbose')).toBe('[+]ping ok\nhealthz check passed\n')
    expect(await text('/flagz')).toContain('\nv:0\n')
    expect(await text('/statusz')).toContain('\nBinary version: 1.37.2\n')
    expect(JSON.parse(await text('/configz'))).toMatchObject({ 'kubeproxy.config.k8s.io': { mode: 'iptables' } })
    expect(await text('/metrics')).toContain(
      'kubeproxy_sync_proxy_rules_iptables_restore_failures_total{ip_family="IPv4"} 0',
    )
    await server.close()
  })

  it('return 404 for /flagz and /statusz when their feature gates are off', async () => {
    const plain = options('127.0.0.1:0')
    const featureGates = { ComponentFlagz: false, AllBeta: false }
    const server = await serveMetrics({ ...plain, configuration: { ...plain.configuration, featureGates } })
    const status = async (path: string) => (await fetch(`http://127.0.0.1:${server.port}${path}`)).status
    expect([await status('/flagz'), await status('/statusz')]).toEqual([404, 404])
    await server.close()
  })
})

it.each([
  ['is retried until it is free', {}, 'listening', 3],
  ['fails the startup with bindAddressHardFail', { isFatal: true }, 'in use', 1],
  ['is no longer retried after shutdown', { shutsDown: true }, undefined, 1],
])('a port that is in use %s', async (_name, { isFatal = false, shutsDown }, result, attempts) => {
  const listen = vi.fn().mockRejectedValueOnce('in use').mockRejectedValueOnce('in use').mockResolvedValue('listening')
  const shutdown = new AbortController()
  const clock = { sleep: async () => shutsDown && shutdown.abort() }
  const bound = listenUntilBound('healthz', listen, { clock, log: { error() {} }, isFatal, signal: shutdown.signal })
  expect([await bound.catch(String), listen.mock.calls.length]).toEqual([result, attempts])
})

it.each([
  ['health', serveHealth],
  ['metrics', serveMetrics],
])(
  'the %s server listens on both IP families for 0.0.0.0, and otherwise only on the given address',
  async (_, serve) => {
    const listen = vi.spyOn(Server.prototype, 'listen').mockImplementation(() => {
      throw new Error('in use')
    })
    onTestFinished(() => listen.mockRestore())
    for (const address of ['0.0.0.0:0', '127.0.0.1:0']) await expect(serve(options(address))).rejects.toThrow('in use')
    expect(listen.mock.calls.map(([where]) => where)).toEqual([
      { port: 0, ipv6Only: false },
      { port: 0, ipv6Only: false, host: '127.0.0.1' },
    ])
  },
)
