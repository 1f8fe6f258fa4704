// Asks an HTTP or SOCKS proxy for a tunnel. The proxy resolves the server's name, as with Go.

import { once } from 'node:events'
import { type OutgoingHttpHeaders, request } from 'node:http'
import type { Socket } from 'node:net'
import { unescape as percentDecode } from 'node:querystring'

const defaultPorts: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 }
const socksPort = 1080

/** Where to connect for a URL. */
export function socketAddress(url: URL): { readonly host: string; readonly port: number } {
  const port = url.port === '' ? (defaultPorts[url.protocol] ?? socksPort) : Number(url.port)
  return { host: url.hostname.replace(/[[\]]/g, ''), port }
}

/** Whether the proxy speaks SOCKS rather than HTTP. */
export function isSocks(proxy: URL): boolean {
  return proxy.protocol.startsWith('socks')
}

/** The credentials in an HTTP proxy's URL. */
export function proxyHeaders({ username, password }: URL): OutgoingHttpHeaders {
  if (username + password === '') return {}
  return { 'proxy-authorization': `Basic ${Buffer.from(percentDecode(`${username}:${password}`)).toString('base64')}` }
}

/** Resolves when the socket, which is connected to the proxy, leads to the server. */
export async function openTunnel(socket: Socket, proxy: URL, server: URL): Promise<void> {
  if (isSocks(proxy)) return openSocksTunnel(socket, proxy, server)
  const target = `${server.hostname}:${socketAddress(server).port}`
  const headers = { host: target, connection: 'keep-alive', ...proxyHeaders(proxy) }
  const asking = request({ createConnection: () => socket, method: 'CONNECT', path: target, headers }).end()
  const [{ statusCode }] = await once(asking, 'connect')
  if (statusCode !== 200) throw new Error(`the proxy ${proxy.host} answered CONNECT with ${statusCode}`)
}

async function openSocksTunnel(socket: Socket, proxy: URL, server: URL): Promise<void> {
  const { SocksClient } = (await import('socks')).default
  const credentials = { userId: percentDecode(proxy.username), password: percentDecode(proxy.password) }
  await SocksClient.createConnection({
    command: 'connect',
    existing_socket: socket,
    proxy: { ...socketAddress(proxy), type: proxy.protocol.startsWith('socks4') ? 4 : 5, ...credentials },
    destination: socketAddress(server),
  }).catch(({ message }: Error) => {
    // The library's error holds the password.
    throw new Error(`the proxy ${proxy.host}: ${message}`)
  })
}
