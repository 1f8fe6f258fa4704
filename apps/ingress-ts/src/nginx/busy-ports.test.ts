import dgram, { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { createServer, Server } from 'node:net'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createBusyPorts, parseListenDirectives } from './busy-ports.ts'

it('parseListenDirectives returns the IP listeners of a configuration, without Unix sockets and comments', () => {
  const text =
    '  listen 80;\nlisten [::]:53 udp reuseport;\nlisten "192.0.2.1:443" ssl;\nlisten unix:/a:1;\n# listen 81;'
  expect(parseListenDirectives(text).map(({ host, protocolAndPort }) => `${host} ${protocolAndPort}`)).toEqual([
    '0.0.0.0 TCP 80',
    ':: UDP 53',
    '192.0.2.1 TCP 443',
  ])
})

it.each([
  ['TCP', '', () => createServer().listen(0, '127.0.0.1')],
  ['UDP', ' udp', () => createSocket('udp4').bind(0, '127.0.0.1')],
])('marks a %s port busy until the program that uses it releases it', async (protocol, option, open) => {
  const other = open()
  await once(other, 'listening')
  const [port, text] = [`${protocol} ${other.address().port}`, `listen 127.0.0.1:${other.address().port}${option};`]
  const changes = []
  const ports = createBusyPorts(() => changes.push(ports.has(port)), 5)
  await ports.probeConfigPorts(text, text)
  expect(changes).toEqual([])
  await ports.probeConfigPorts(`listen 127.0.0.1:0;\n${text}`, '')
  other.close()
  await vi.waitUntil(() => !ports.has(port), 60_000)
  expect(changes).toEqual([true, false])
})

it('probes an IPv6 port with ipv6Only, as nginx binds it', async () => {
  function succeed() {
    process.nextTick(() => this.emit('listening'))
    return this
  }
  const listen = vi.spyOn(Server.prototype, 'listen').mockImplementation(succeed)
  const bind = vi.spyOn(dgram.Socket.prototype, 'bind').mockImplementation(succeed)
  const create = vi.spyOn(dgram, 'createSocket')
  syncBuiltinESMExports()
  onTestFinished(() => {
    vi.restoreAllMocks()
    syncBuiltinESMExports()
  })
  await createBusyPorts(() => {}).probeConfigPorts('listen [::]:53;\nlisten [::]:53 udp;', '')
  expect(listen).toHaveBeenCalledWith({ host: '::', port: 53, ipv6Only: true })
  expect([create.mock.lastCall, bind.mock.lastCall]).toEqual([[{ type: 'udp6', ipv6Only: true }], [53, '::']])
})
