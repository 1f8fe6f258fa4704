// HTTP GET inside a namespace, for polling health and metrics. One process serves each namespace until that is closed,
// because every start of curl takes 20 ms of CPU time.

import { type Dialer, startDialer } from './dialer.ts'
import type { Netns } from './netns.ts'

const dialers = new WeakMap<Netns, Promise<Dialer>>()

/** Sends a request on a new connection. Without a complete response in time, the status is 0 and the body is empty. */
export async function httpGet(
  netns: Netns,
  url: string,
  timeoutMs = 20_000,
): Promise<{ readonly status: number; readonly body: string }> {
  const dialer = dialers.get(netns) ?? startDialer(netns)
  dialers.set(netns, dialer)
  const { hostname, host, port, pathname, search } = new URL(url)
  // HTTP/1.0, so that the body is not chunked and ends with the connection.
  const send = `GET ${pathname}${search} HTTP/1.0\r\nHost: ${host}\r\n\r`
  const dial = { protocol: 'tcp', address: hostname, port: Number(port || 80), send, timeoutMs } as const
  const dialed = await (await dialer).dial({ ...dial, readsToEnd: true })
  if (dialed.kind === 'failed') throw new Error(`GET ${url}: ${dialed.error}`)
  if (dialed.kind !== 'answered') return { status: 0, body: '' }
  const [head = '', ...body] = dialed.answer.split('\r\n\r\n')
  return { status: Number(head.split(' ')[1]), body: body.join('\r\n\r\n') }
}
