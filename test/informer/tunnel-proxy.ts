// An HTTP proxy on loopback that connects every tunnel to one server.

import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { pipeline } from 'node:stream'

export interface TunnelProxy {
  readonly url: string
  /** How many tunnels were opened. */
  tunnels(): number
  close(): void
}

export async function startTunnelProxy(targetPort: number): Promise<TunnelProxy> {
  let tunnels = 0
  const proxy = createServer().on('connect', (_request, client) => {
    tunnels++
    client.write('HTTP/1.1 200 OK\r\n\r\n')
    pipeline(client, connect(targetPort, '127.0.0.1'), client, () => {})
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const { port } = proxy.address() as AddressInfo
  return { url: `http://127.0.0.1:${port}`, tunnels: () => tunnels, close: () => proxy.close() }
}
