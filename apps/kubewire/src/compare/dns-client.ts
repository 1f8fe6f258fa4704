// A rate-limited DNS client that only ever contacts one server.

import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Query, Reply } from '@kubewire/dns-core'
import { ConnectionPool, type UpstreamEvents, type UpstreamSocket } from '@kubewire/dns-core/internal'
import { type Ip, joinHostPort } from '@kubewire/kube-model'
import { ClusterError } from '../exit-code.ts'

/** The server's address, and how to query it. */
export interface DnsClientOptions {
  readonly ip: Ip
  readonly port: number
  /** Whether to use only TCP. Otherwise TCP is used only after a truncated UDP reply. */
  readonly usesTcp: boolean
  readonly queriesPerSecond: number
}

export interface DnsClient {
  /**
   * Sends a query. Returns the reply, or an error message if three attempts fail.
   *
   * @throws ClusterError when a query fails before the server has ever replied, ten queries in a row fail, or the
   * client has been closed
   */
  sendQuery(query: Query): Promise<Reply | string>
  close(): void
}

const timeoutMs = 2000
const maxAttempts = 3
const maxFailuresInARow = 10
// Every query advertises a UDP payload size of 1232 bytes, the usual limit for avoiding IP fragmentation.
const edns = { udpSize: 1232, version: 0, dnssecOk: false, options: [] }

/** Creates a client. No socket is opened until the first query. */
export function createDnsClient(options: DnsClientOptions): DnsClient {
  const pools = { udp: createPool('udp', options), tcp: createPool('tcp', options) }
  const waitForTurn = createRateLimiter(options.queriesPerSecond)
  // Counts down with each failed query, and `sendQuery` throws when it reaches 0. It starts at 1, so that a wrong
  // address throws on the first query. Each reply resets it to `maxFailuresInARow`.
  let failedQueriesLeft = 1
  return {
    async sendQuery(query) {
      let network: keyof typeof pools = options.usesTcp ? 'tcp' : 'udp'
      let error = ''
      // The retry over TCP after a truncated reply does not count as a failed attempt.
      let failedAttempts = 0
      while (failedAttempts < maxAttempts && failedQueriesLeft > 0) {
        await waitForTurn()
        const result = await pools[network].exchange({ ...query, edns }, timeoutMs)
        if (result.kind === 'error') {
          error = result.error
          failedAttempts++
        } else if (result.reply.truncated && network === 'udp') network = 'tcp'
        else {
          failedQueriesLeft = maxFailuresInARow
          return result.reply
        }
      }
      failedQueriesLeft--
      if (failedQueriesLeft > 0) return error
      const hint = options.usesTcp ? '' : '; kubectl port-forward needs --tcp'
      throw new ClusterError(
        `the DNS server ${joinHostPort(options.ip.text, options.port)} does not reply: ${error}${hint}`,
      )
    },
    close() {
      // This stops the retries of the queries in flight.
      failedQueriesLeft = 0
      for (const pool of Object.values(pools)) pool.close()
    },
  }
}

/**
 * Returns a function that waits until the next of `perSecond` evenly spaced turns. Unused turns are not saved up, so
 * there is no burst after a pause.
 */
export function createRateLimiter(
  perSecond: number,
  clock = { nowMs: () => performance.now(), sleep: (ms: number): Promise<unknown> => sleep(ms) },
): () => Promise<void> {
  let nextMs = 0
  return async () => {
    const nowMs = clock.nowMs()
    const turnMs = Math.max(nextMs, nowMs)
    nextMs = turnMs + 1000 / perSecond
    if (turnMs - nowMs >= 1) await clock.sleep(turnMs - nowMs)
  }
}

function createPool(network: 'udp' | 'tcp', options: DnsClientOptions): ConnectionPool {
  return new ConnectionPool(
    {
      network,
      remote: joinHostPort(options.ip.text, options.port),
      maxConnections: 8,
      dial: (events) => (network === 'udp' ? dialUdp : dialTcp)(options, events),
      randomId: () => randomInt(65_536),
      // This client keeps no metrics on connection reuse.
      countUse: () => {},
      nowMs: () => performance.now(),
      schedule(ms, run) {
        const timer = setTimeout(run, ms)
        return () => clearTimeout(timer)
      },
    },
    // `maxIdle: 0` means no limit on the number of idle connections.
    { useTcp: network === 'tcp', timeoutMs, expireMs: 5000, maxIdle: 0 },
  )
}

function dialUdp({ ip, port }: DnsClientOptions, events: UpstreamEvents): UpstreamSocket {
  const socket = createSocket(ip.family === 4 ? 'udp4' : 'udp6')
  socket.on('message', events.onMessage).on('error', events.onError)
  const connected = new Promise((resolve) => socket.once('connect', resolve).connect(port, ip.text))
  return {
    send(message) {
      // The message is sent asynchronously, so copy it in case the caller reuses its buffer.
      const copy = message.slice()
      connected.then(() => socket.send(copy)).catch(events.onError)
    },
    localAddress: () => undefined,
    close: () => socket.close(),
  }
}

function dialTcp({ ip, port }: DnsClientOptions, events: UpstreamEvents): UpstreamSocket {
  const socket = connect({ host: ip.text, port, noDelay: true })
  let received = Buffer.alloc(0)
  socket.on('error', events.onError).on('end', () => events.onError(new Error('EOF')))
  socket.on('data', (chunk: Buffer) => {
    received = Buffer.concat([received, chunk])
    // Over TCP, each message is preceded by its two-byte length (RFC 1035, section 4.2.2).
    while (received.length >= 2 && received.length >= 2 + received.readUInt16BE()) {
      const end = 2 + received.readUInt16BE()
      events.onMessage(received.subarray(2, end))
      received = received.subarray(end)
    }
  })
  return {
    send: (message) => socket.write(Buffer.concat([Uint8Array.of(message.length >> 8, message.length), message])),
    localAddress: () => undefined,
    close: () => socket.destroy(),
  }
}
