// The helper process that acts as all mock Pods of `kubewire up`. Each line on standard input is the complete JSON list
// of endpoints that should listen. TCP endpoints speak HTTP, and UDP endpoints answer each datagram. Every reply names
// the endpoint and describes the request.

import { createSocket } from 'node:dgram'
import { createServer } from 'node:http'
import { createInterface } from 'node:readline'

/** One address and port to listen on. */
export interface EchoEndpoint {
  /** The name in its replies: the names of its Services, separated by commas. */
  readonly name: string
  readonly protocol: 'TCP' | 'UDP'
  readonly address: string
  readonly port: number
  /** The Pod's `address:port` to name in replies. Set in the demo without root, where `address` is on loopback. */
  readonly shownAs?: string
}

/**
 * Serves until standard input ends. For each input line it prints `ok`, or the errors of the endpoints that could not
 * listen.
 */
export async function runEchoChild(): Promise<void> {
  // The function that closes each open listener, keyed by its endpoint's JSON. A changed endpoint is thus reopened.
  const closers = new Map<string, () => void>()
  for await (const line of createInterface({ input: process.stdin })) {
    const desiredEndpoints = new Map(
      (JSON.parse(line) as EchoEndpoint[]).map((endpoint) => [JSON.stringify(endpoint), endpoint]),
    )
    for (const [key, close] of closers) {
      if (desiredEndpoints.has(key)) continue
      close()
      closers.delete(key)
    }
    const failures: string[] = []
    for (const [key, endpoint] of desiredEndpoints) {
      if (closers.has(key)) continue
      try {
        closers.set(key, await (endpoint.protocol === 'UDP' ? listenUdp(endpoint) : listenHttp(endpoint)))
      } catch (error) {
        failures.push(`${endpoint.address} port ${endpoint.port}: ${(error as Error).message}`)
      }
    }
    process.stdout.write(`${failures.length === 0 ? 'ok' : failures.join('; ')}\n`)
  }
  process.exit(0)
}

function listenHttp(endpoint: EchoEndpoint): Promise<() => void> {
  const server = createServer((request, response) => {
    request.resume()
    const { method = '', url = '', headers, socket } = request
    const forwardedFor = headers['x-forwarded-for'] === undefined ? '' : ` for ${String(headers['x-forwarded-for'])}`
    const from = withoutIpv6Mapping(socket.remoteAddress ?? '')
    response.setHeader('content-type', 'text/plain; charset=utf-8')
    response.end(
      `${describeEndpoint(endpoint)} got ${method} ${url} host ${headers.host ?? '-'} from ${from}${forwardedFor}\n`,
    )
  })
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen({ host: endpoint.address, port: endpoint.port }, () =>
      resolve(() => {
        server.close()
        server.closeAllConnections()
      }),
    )
  })
}

function listenUdp(endpoint: EchoEndpoint): Promise<() => void> {
  const socket = createSocket(endpoint.address.includes(':') ? 'udp6' : 'udp4')
  socket.on('message', (message, from) => {
    const text = `${describeEndpoint(endpoint)} got ${message.toString().trim()} from ${withoutIpv6Mapping(from.address)}\n`
    socket.send(text, from.port, from.address)
  })
  return new Promise((resolve, reject) => {
    socket.once('error', reject)
    socket.bind({ address: endpoint.address, port: endpoint.port }, () => resolve(() => socket.close()))
  })
}

function describeEndpoint({ name, address, port, shownAs }: EchoEndpoint): string {
  return `${name} at ${shownAs ?? `${address.includes(':') ? `[${address}]` : address}:${port}`}`
}

function withoutIpv6Mapping(address: string): string {
  return address.replace(/^::ffff:/, '')
}
