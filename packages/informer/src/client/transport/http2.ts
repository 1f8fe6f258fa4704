// One HTTP/2 connection to the API server. It multiplexes requests, and sends a ping when the connection is idle to
// detect a dead server.

import { type ClientHttp2Session, connect } from 'node:http2'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { abortError } from './cancellable.ts'
import { connectionError, type HttpConnection } from './connection.ts'
import { startLivenessCheck } from './http2-liveness.ts'
import { connectionLostError, type Http2Exchange, startExchange } from './http2-stream.ts'

const mebibyte = 1024 * 1024
/**
 * The flow control window of a stream. It limits the data buffered for a slow reader, and how much a large list can
 * queue ahead of another response.
 */
const streamWindowBytes = mebibyte
/** As in Go's HTTP/2 client, the connection's window is so large that only the stream windows matter. */
const connectionWindowBytes = 1024 * mebibyte

/** Starts an HTTP/2 session on a connected socket. Resolves when the server's SETTINGS frame has arrived. */
export async function openHttp2Connection(socket: Socket, origin: string): Promise<HttpConnection> {
  const closed = new Promise((resolve) => socket.once('close', resolve))
  const socketStream = asPlainStream(socket)
  const session = createSession(origin, socketStream)
  await new Promise((resolve, reject) => {
    // After the handshake these listeners have no effect; errors are then reported to each open stream.
    session.on('error', reject).once('remoteSettings', resolve)
    socket.on('error', reject)
    void closed.then(() => reject(connectionLostError()))
  }).catch((error: unknown) => {
    socketStream.destroy()
    throw error
  })
  session.setLocalWindowSize(connectionWindowBytes)

  // An exchange is one request with its response.
  const openExchanges = new Set<Http2Exchange>()
  // Once this is set, the connection takes no new requests.
  let closesWhenIdle = false
  const destroy = (error: Error): void => {
    closesWhenIdle = true
    for (const exchange of openExchanges) exchange.fail(error)
    socket.destroy()
  }
  // Once no request is open, closes the connection if that is due, or else lets the process exit while it is idle.
  const releaseIfIdle = (): void => {
    if (openExchanges.size > 0) return
    if (closesWhenIdle || session.closed) destroy(connectionLostError())
    else socket.unref()
  }
  const livenessTimer = startLivenessCheck(socket, session, () =>
    destroy(connectionError('ETIMEDOUT', 'the API server did not answer an HTTP/2 ping')),
  )
  session.once('close', () => destroy(connectionLostError()))
  // After a GOAWAY with an error code, Node destroys every stream and discards its unread data. So first move each
  // fully received response out of its stream.
  session.on('goaway', () => {
    for (const exchange of openExchanges) exchange.saveBodyIfComplete()
  })
  // When the socket closes, let the session process the data that has already arrived, and then fail what is left.
  void closed.then(async () => {
    clearInterval(livenessTimer)
    await waitUntilDrained(socketStream)
    destroy(socket.errored ?? connectionLostError())
    socketStream.destroy()
  })
  releaseIfIdle()
  return {
    isMultiplexed: true,
    closed,
    canSend: () => {
      const isOpen = !closesWhenIdle && !socket.destroyed && !session.closed && !session.destroyed
      return isOpen && openExchanges.size < (session.remoteSettings.maxConcurrentStreams ?? Number.POSITIVE_INFINITY)
    },
    send: (request) => {
      const { method, path, headers, body } = request
      const stream = session.request(
        { ...headers, ':method': method, ':path': path },
        { endStream: body === undefined },
      )
      const exchange = startExchange(stream, request)
      openExchanges.add(exchange)
      socket.ref()
      stream.once('close', () => {
        openExchanges.delete(exchange)
        releaseIfIdle()
      })
      return exchange.response
    },
    closeWhenIdle: () => {
      closesWhenIdle = true
      releaseIfIdle()
    },
    destroy: () => destroy(abortError()),
  }
}

function createSession(origin: string, socketStream: Duplex): ClientHttp2Session {
  return connect(origin, {
    createConnection: () => socketStream,
    settings: { enablePush: false, initialWindowSize: streamWindowBytes },
    // Node takes this limit in megabytes.
    maxSessionMemory: connectionWindowBytes / mebibyte,
  })
}

// Hides the socket from Node's HTTP/2 session behind a plain stream. Given the socket itself, the session would take
// over its native handle, stop reading during a write, and ignore a failed write. It would then never notice that the
// peer has reset the connection.
function asPlainStream(socket: Socket): Duplex {
  const stream = new Duplex({
    // No backpressure is needed, because HTTP/2 flow control limits the incoming data.
    read: () => undefined,
    writev: (chunks, done) => {
      socket.write(Buffer.concat(chunks.map(({ chunk }) => chunk)), () => done())
    },
  })
  socket.on('data', (chunk) => stream.push(chunk))
  return stream
}

/**
 * Resolves when the session has consumed all received data. The session pauses during each write until the next turn of
 * the event loop, so this waits for two idle turns.
 */
async function waitUntilDrained(socketStream: Duplex): Promise<void> {
  for (let quietTurns = 0; quietTurns < 2 && !socketStream.destroyed;) {
    await nextTurn()
    quietTurns = socketStream.readableLength + socketStream.writableLength === 0 ? quietTurns + 1 : 0
  }
}
