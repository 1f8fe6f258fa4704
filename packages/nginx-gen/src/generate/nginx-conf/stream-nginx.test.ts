import { snapshotOf } from '@kubewire/kube-model'
import { expect, it } from 'vitest'
import { configMap } from '../../fixtures/objects.ts'
import { gateway, gatewayBaseObjects, gatewayObject } from '../../fixtures/sync-objects.ts'
import { printConfig } from '../../language/syntax/print.ts'
import { translateCluster } from '../translate-cluster.ts'
import { defaultConfigPaths } from './paths.ts'
import { renderStreamNginx } from './stream-nginx.ts'

function modelOf(tcpService, settings = {}) {
  const spec = { parentRefs: [{ name: 'edge' }], rules: [{ backendRefs: [{ name: 'tea', port: 80 }] }] }
  const objects = [
    ...gatewayBaseObjects,
    gateway('shop/edge', [{ protocol: 'TCP', port: 5432 }]),
    gatewayObject('TCPRoute', 'db', spec),
    configMap('ingress/tcp', { '9000': tcpService }),
    configMap('ingress/main', settings),
  ]
  return translateCluster(snapshotOf(objects), {
    tcpServices: 'ingress/tcp',
    configMap: 'ingress/main',
    gateway: { controllerName: 'kubewire/ingress-ts', assumedClasses: [] },
  }).value
}

const textOf = (model) => printConfig(renderStreamNginx(model, defaultConfigPaths, { directory: '/run', script: '' }))

function another(value) {
  if (typeof value === 'boolean') return !value
  if (typeof value === 'number') return value + 1
  return Array.isArray(value) ? [...value, '192.0.2.1'] : typeof value === 'string' ? `${value}1` : value
}

it('the TCP/UDP nginx.conf depends only on the settings for streams, listeners, logs and workers', () => {
  const model = modelOf('shop/tea:80')
  const text = textOf(model)
  const reloading = Object.entries(model.settings)
    .filter(([key, value]) => textOf({ ...model, settings: { ...model.settings, [key]: another(value) } }) !== text)
    .map(([key]) => key)
  expect(reloading).toContain('proxy-stream-timeout')
  const shared =
    /stream|^bind-address|^disable-ipv6|^use-proxy-protocol$|(access|error)-log|syslog|worker|^enable-multi-accept$|^debug-connections$/
  expect(reloading.filter((key) => !shared.test(key))).toEqual([])
})

it('trusts proxy-real-ip-cidr if a TCP service accepts the PROXY protocol', () => {
  const model = modelOf('shop/tea:80:PROXY', { 'enable-real-ip': 'true', 'proxy-real-ip-cidr': '192.0.2.0/24' })
  expect(textOf(model)).toContain('set_real_ip_from 192.0.2.0/24;')
})

it.each([
  { services: 1, gateway: undefined, ipv6: false },
  { services: 1, gateway: {}, ipv6: false },
  { services: 2000, gateway: undefined, ipv6: true },
  { services: 0, gateway: { listeners: 40 }, ipv6: true },
])('leaves free connections for a health check at the session limit, with %j', ({ services, gateway, ipv6 }) => {
  const model = modelOf('shop/tea:80', { 'max-worker-connections': '256' })
  const stream = Array.from({ length: services }, (_, index) => ({ ...model.stream[0], port: 10_000 + index }))
  const listener = (_, index) => ({ ...model.gateway.streams[0], localPort: 20_000 + index })
  const streams = gateway?.listeners && Array.from({ length: gateway.listeners }, listener)
  const options = { ...model.options, ipv6 }
  const text = textOf({ ...model, options, stream, gateway: gateway && { ...model.gateway, streams } })
  const connections = Number(/worker_connections (\d+)/.exec(text)[1])
  const sessions = Number(/limit_conn stream_sessions (\d+)/.exec(text)[1])
  const sockets = text.match(/^ *listen /gm).length
  expect(sessions).toBe(112)
  expect(connections - 2 * sessions - sockets - connections / 16).toBeGreaterThan(16)
  expect(connections).toBeLessThan(300 + 2 * sockets)
})
