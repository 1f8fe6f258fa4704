// One HTTP/2 connection: many requests at once, and pings while it is quiet.

import { type ClientHttp2Session, connect } from 'node:http2'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { abortError } from './cancellable.ts'
import { type Connection, connectionError } from './connection.ts'
import { type Exchange, lostError, startExchange } from './http2-stream.ts'

// Silence is counted in ticks, so that a blocked event loop does not look like a dead server. That gives a ping after 20 to
// 25 s, within the idle timeout of common load balancers, and the end after 45 to 50 s. client-go has 30 s and 45 s.
const tickMs = 5000
const pingAtTick = 4
const deadAtTick = 9
/** The most that a slow reader holds, and that a large list can queue ahead of another response. */
const streamWindowBytes = 1 << 20
/** As in Go: so large that only the windows of the streams count. */
const connectionWindowBytes = 1 << 30

/** Speaks HTTP/2 on a connected socket. Resolves when the server has sent its limits. */
export async function http2Connection(socket: Socket, origin: string): Promise<Connection> {
  const closed = new Promise((resolve) => socket.once('close', resolve))
  const wire = withoutHandle(socket)
  const session = connect(origin, {
    createConnection: () => wire,
    settings: { enablePush: false, initialWindowSize: streamWindowBytes },
    maxSessionMemory: connectionWindowBytes >> 20,
  })
  await new Promise((resolve, reject) => {
    // Later errors reach each open stream.
    session.on('error', reject).once('remoteSettings', resolve)
    socket.on('error', reject)
    void closed.then(() => reject(lostError()))
  }).catch((error: unknown) => {
    wire.destroy()
    throw error
  })
  session.setLocalWindowSize(connectionWindowBytes)

  const open = new Set<Exchange>()
  let isRetired = false
  const destroy = (error: Error): void => {
    isRetired = true
    for (const exchange of open) exchange.fail(error)
    socket.destroy()
  }
  const release = (): void => {
    if (open.size > 0) return
    if (isRetired || session.closed) destroy(lostError())
    else socket.unref()
  }
  const timer = onSilence(socket, (ticks) => {
    if (ticks === deadAtTick) destroy(connectionError('ETIMEDOUT', 'the API server did not answer an HTTP/2 ping'))
    else if (ticks === pingAtTick) ping(session)
  })
  session.once('close', () => destroy(lostError()))
  // After a GOAWAY with an error, Node destroys every stream.
  session.on('goaway', () => {
    for (const exchange of open) exchange.keepIfWhole()
  })
  void closed.then(async () => {
    clearInterval(timer)
    await parsed(wire)
    destroy(socket.errored ?? lostError())
    wire.destroy()
  })
  release()
  return {
    isMultiplexed: true,
    closed,
    canSend: () => {
      const isOpen = !isRetired && !socket.destroyed && !session.closed && !session.destroyed
      return isOpen && open.size < (session.remoteSettings.maxConcurrentStreams ?? Number.POSITIVE_INFINITY)
    },
    send: (request) => {
      const { method, path, headers, body } = request
      const stream = session.request(
        { ...headers, ':method': method, ':path': path },
        { endStream: body === undefined },
      )
      const exchange = startExchange(stream, request)
      open.add(exchange)
      socket.ref()
      stream.once('close', () => {
        open.delete(exchange)
        release()
      })
      return exchange.response
    },
    retire: () => {
      isRetired = true
      release()
    },
    destroy: () => destroy(abortError()),
  }
}

// Given the socket itself, Node takes over its handle, stops reading during a write, and ignores a write that fails. It then
// never notices that the peer has reset the connection.
function withoutHandle(socket: Socket): Duplex {
  const stream = new Duplex({
    // The windows of the streams bound what arrives.
    read: () => undefined,
    writev: (chunks, done) => {
      socket.write(Buffer.concat(chunks.map(({ chunk }) => chunk)), () => done())
    },
  })
  socket.on('data', (chunk) => stream.push(chunk))
  return stream
}

/** Resolves when the session has read all that arrived. It pauses during each write, until the next turn of the event loop. */
async function parsed(wire: Duplex): Promise<void> {
  for (let quietTurns = 0; quietTurns < 2 && !wire.destroyed; ) {
    await nextTurn()
    quietTurns = wire.readableLength + wire.writableLength === 0 ? quietTurns + 1 : 0
  }
}

function onSilence(socket: Socket, report: (ticks: number) => void): NodeJS.Timeout {
  let { bytesRead } = socket
  let ticks = 0
  return setInterval(() => {
    ticks = socket.bytesRead === bytesRead ? ticks + 1 : 0
    bytesRead = socket.bytesRead
    report(ticks)
  }, tickMs).unref()
}

function ping(session: ClientHttp2Session): void {
  if (session.destroyed) return
  // Watches outlive a GOAWAY, after which Node sends no PING. An empty SETTINGS frame is acknowledged too.
  if (session.closed) session.settings({})
  else session.ping(() => undefined)
}
