// HTTP, HTTPS and SOCKS5 proxies on loopback that connect every tunnel to one server.

import { once } from 'node:events'
import http from 'node:http'
import https from 'node:https'
import { connect, createServer, type Socket } from 'node:net'
import { type Duplex, pipeline } from 'node:stream'
import { keyPair } from '../harness/cluster-pki.ts'
import { type Listening, listen } from '../harness/listen.ts'

export interface TunnelProxy extends Listening {
  /** `host:port` as each client asked for it. */
  readonly targets: string[]
}

/** With `login`, as `user:password`, other clients are rejected. */
export async function startTunnelProxy(targetPort: number, scheme = 'http', login = ''): Promise<TunnelProxy> {
  const targets: string[] = []
  const join = (client: Duplex, target: string): void => {
    targets.push(target)
    pipeline(client, connect({ port: targetPort, host: '127.0.0.1', noDelay: true }), client, () => {})
  }
  if (scheme === 'socks5') {
    const socks = createServer((client) =>
      socksTarget(client, login).then(
        (target) => join(client, target),
        () => client.destroy(),
      ),
    )
    return { ...(await listen(socks, scheme)), targets }
  }
  const server = scheme === 'https' ? https.createServer(keyPair('server')) : http.createServer()
  server.on('connect', ({ url = '', headers }, client) => {
    if ((headers['proxy-authorization'] ?? '') !== (login && `Basic ${btoa(login)}`))
      return client.end('HTTP/1.1 407 No\r\n\r\n')
    client.write('HTTP/1.1 200 OK\r\n\r\n')
    return join(client, url)
  })
  return { ...(await listen(server, scheme)), targets }
}

// RFC 1928 and 1929, for targets that are names.
async function socksTarget(client: Socket, login: string): Promise<string> {
  const next = async (): Promise<Buffer> => (await once(client, 'data'))[0]
  await next()
  client.write(Buffer.from([5, login ? 2 : 0]))
  if (login) {
    const bytes = await next()
    const nameEnd = 2 + bytes.readUInt8(1)
    if (`${bytes.subarray(2, nameEnd)}:${bytes.subarray(nameEnd + 1)}` !== login) throw new Error('wrong password')
    client.write(Buffer.from([1, 0]))
  }
  const request = await next()
  client.write(Buffer.from([5, 0, 0, 1, 0, 0, 0, 0, 0, 0]))
  return `${request.subarray(5, -2)}:${request.readUInt16BE(request.length - 2)}`
}
