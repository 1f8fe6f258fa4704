import { createServer, Server } from 'node:net'
import { createLog } from '@kubewire/daemon-kit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createHealthPorts } from './health-ports.ts'

// Only Linux has all of 127.0.0.0/8 on its loopback interface.
const onLinux = it.runIf(process.platform === 'linux')

onLinux('follows changes of the addresses, and serves the others if one cannot be bound', async () => {
  // Holding the port on one address keeps other processes from choosing it.
  const holder = createServer()
  await new Promise((resolve) => holder.listen(0, '127.0.0.4', resolve))
  const { port } = holder.address()
  const addresses = ['127.0.0.4', '127.0.0.2']
  const onListenFailure = vi.fn()
  const log = createLog({ format: 'json', write() {} })
  const ports = createHealthPorts({ addresses, isProxyHealthy: () => true, log, onListenFailure })
  onTestFinished(() => void holder.close())
  onTestFinished(() => ports.close())
  const sync = async () => {
    await ports.setServices(new Map([['shop/web', { namespace: 'shop', name: 'web', port }]]))
    ports.setLocalEndpointCounts(new Map([['shop/web', 1]]))
    const status = (host) =>
      fetch(`http://${host}:${port}/`).then(
        (response) => response.status,
        () => 'closed',
      )
    return [await status('127.0.0.2'), await status('127.0.0.3'), ports.areAllPortsOpen]
  }
  expect(await sync()).toEqual([200, 'closed', false])
  addresses.splice(0, 2, '127.0.0.3')
  expect(await sync()).toEqual(['closed', 200, true])
  expect(onListenFailure).toHaveBeenCalledOnce()
})

it("reflects a Service's local endpoints, port change and deletion, and the proxy's health", async () => {
  // Use ports below the ephemeral range, so that the kernel does not assign them to other sockets.
  const [first, second] = [0, 1].map((at) => 19_000 + (process.pid % 500) * 2 + at)
  let isHealthy = true
  const ports = createHealthPorts({ addresses: ['127.0.0.1'], isProxyHealthy: () => isHealthy })
  onTestFinished(() => ports.close())
  const status = (port) =>
    fetch(`http://127.0.0.1:${port}/`).then(
      (response) => response.status,
      () => 'closed',
    )
  const sync = async (port, count) => {
    await ports.setServices(new Map(port && [['shop/web', { namespace: 'shop', name: 'web', port }]]))
    ports.setLocalEndpointCounts(new Map(count && [['shop/web', count]]))
    return [await status(first), await status(second)]
  }
  expect(await sync(first, 1)).toEqual([200, 'closed'])
  expect(await sync(first)).toEqual([503, 'closed'])
  expect(await sync(second, 1)).toEqual(['closed', 200])
  isHealthy = false
  expect(await sync(second, 1)).toEqual(['closed', 503])
  expect(await sync()).toEqual(['closed', 'closed'])
})

it.each(['0.0.0.0', '::'])(
  'listens on %s with ipv6Only, so that the other IP family can use the same port',
  async (host) => {
    const listen = vi.spyOn(Server.prototype, 'listen').mockImplementation(() => {
      throw new Error('in use')
    })
    onTestFinished(() => listen.mockRestore())
    const [web, onListenFailure] = [{ namespace: 'shop', name: 'web', port: 0 }, vi.fn()]
    const ports = createHealthPorts({ addresses: [host], onListenFailure })
    await ports.setServices(new Map([['shop/web', web]]))
    expect(listen.mock.lastCall[0]).toEqual({ host, port: 0, ipv6Only: true })
    expect([ports.ports, onListenFailure.mock.calls]).toEqual([[], [[web, 'in use']]])
  },
)

it('answers a probe with a body of 64 KiB', async () => {
  const listen = vi.spyOn(Server.prototype, 'listen')
  onTestFinished(() => listen.mockRestore())
  const ports = createHealthPorts({ addresses: ['127.0.0.1'], isProxyHealthy: () => true })
  onTestFinished(() => ports.close())
  await ports.setServices(new Map([['shop/web', { namespace: 'shop', name: 'web', port: 0 }]]))
  const url = `http://127.0.0.1:${listen.mock.contexts[0].address().port}/any`
  const { status, headers } = await fetch(url, { method: 'POST', body: 'x'.repeat(65_536) })
  expect([status, headers.get('x-load-balancing-endpoint-weight')]).toEqual([503, '0'])
})
