// Opens a tunnel to the API server through an HTTP or SOCKS proxy. As with kubectl, the proxy resolves the server's
// name. The file also has helpers that read the address, type and credentials from a URL.

import { once } from 'node:events'
import { type OutgoingHttpHeaders, request } from 'node:http'
import type { Socket } from 'node:net'
import { unescape as percentDecode } from 'node:querystring'

const defaultPorts: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 }
const socksPort = 1080

/**
 * Returns the host of a URL, without IPv6 brackets, and its port. The default port is that of the scheme, and any
 * scheme other than HTTP and HTTPS is taken to be SOCKS.
 */
export function socketAddress(url: URL): { readonly host: string; readonly port: number } {
  const port = url.port === '' ? (defaultPorts[url.protocol] ?? socksPort) : Number(url.port)
  return { host: url.hostname.replace(/[[\]]/g, ''), port }
}

/** Reports whether the proxy uses SOCKS rather than HTTP. */
export function isSocks(proxy: URL): boolean {
  return proxy.protocol.startsWith('socks')
}

/** Returns the `Proxy-Authorization` header for the credentials in a proxy URL, if it has any. */
export function proxyAuthHeaders({ username, password }: URL): OutgoingHttpHeaders {
  if (username + password === '') return {}
  return { 'proxy-authorization': `Basic ${Buffer.from(percentDecode(`${username}:${password}`)).toString('base64')}` }
}

/** Requests a tunnel to `server` on a socket that is connected to the proxy. Resolves when the tunnel is open. */
export async function openTunnel(socket: Socket, proxy: URL, server: URL): Promise<void> {
  if (isSocks(proxy)) return openSocksTunnel(socket, proxy, server)
  const target = `${server.hostname}:${socketAddress(server).port}`
  const headers = { host: target, connection: 'keep-alive', ...proxyAuthHeaders(proxy) }
  const connectRequest = request({ createConnection: () => socket, method: 'CONNECT', path: target, headers }).end()
  const [{ statusCode }] = await once(connectRequest, 'connect')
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
    // Pass on only the message, because the library's error object contains the password.
    throw new Error(`the proxy ${proxy.host}: ${message}`)
  })
}
