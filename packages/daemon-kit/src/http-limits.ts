// Bounds what the clients of a Node HTTP/1.1 or HTTP/2 server can make it hold. Node starts every request that it has
// parsed, however many are unanswered. Here each connection, request, body and reply is charged to a `ClientBudget`.

import type { EventEmitter } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2'
import type { Socket } from 'node:net'
import { type Account, type ClientBudget, createClientBudget } from './client-budget.ts'
import { readBody } from './read-body.ts'

type AnyRequest = IncomingMessage | Http2ServerRequest
type AnyResponse = ServerResponse | Http2ServerResponse

/** An accepted connection. */
export interface HttpConnection {
  readonly address: string
  destroy(): void
}

/** A request and its response. Their memory is charged until the handler has ended and the response has closed. */
export interface HttpExchange<Request = AnyRequest, Response = AnyResponse> {
  readonly request: Request
  readonly response: Response
  readonly connection: HttpConnection
  /** Resolves to `undefined` if the body exceeds `maxBodyBytes`, or if the exchange closes before its end. */
  readonly body: Promise<Buffer | undefined>
  /** Resolves when the response has been sent, or can no longer be. */
  readonly closed: Promise<void>
  readonly isOpen: boolean
  /** Charges further memory. Returns false if the exchange is closed, possibly to make room. */
  reserve(bytes: number): boolean
}

export interface HttpLimits {
  /** The memory budget in bytes, which several servers can share. */
  readonly budget: ClientBudget
  /** The charge for a connection without requests. */
  readonly connectionBytes: number
  readonly maxConnections: number
  readonly maxBodyBytes: number
  /** Called for each connection that is closed at a limit. */
  onShed(): void
}

interface TrackedConnection extends HttpConnection {
  readonly account: Account
  /**
   * For each open exchange, the function that closes it. The replaced hash tables of a Set would keep closed exchanges
   * alive until the next full garbage collection.
   */
  readonly exchanges: (() => void)[]
  /** Resolves when the socket has closed. Only then does Node let go of its requests. */
  readonly freed: Promise<void>
  shed(): void
}

/** The most unanswered requests of an HTTP/1.1 connection. HTTP/2 has its own limit of streams. */
const maxPipelined = 32
/** The measured memory of an open HTTP/2 stream with its request and response. HTTP/1.1 takes less. */
const requestBytes = 12 * 1024
const noBody = Promise.resolve(Buffer.alloc(0))

/** Creates a budget of a tenth of the memory limit, of which 4 GiB are assumed at most, but of at least `minBytes`. */
export function createHttpBudget({
  limitBytes = process.constrainedMemory() || Number.POSITIVE_INFINITY,
  // Room for 200 streams with the largest DNS messages.
  minBytes = 16 * 2 ** 20,
}: {
  readonly limitBytes?: number | undefined
  readonly minBytes?: number
} = {}): ClientBudget {
  return createClientBudget(Math.max(minBytes, Math.min(limitBytes, 2 ** 32) / 10))
}

/**
 * Serves the requests of `server` with `handle`. If that rejects, the connection is closed. Returns the function that
 * must be called with each accepted TCP socket, before its TLS handshake.
 */
export function limitHttpServer<Request extends AnyRequest, Response extends AnyResponse>(
  server: EventEmitter,
  limits: HttpLimits,
  handle: (exchange: HttpExchange<Request, Response>) => Promise<void>,
): (socket: Socket) => HttpConnection {
  const connections = new Map<string, TrackedConnection>()
  const slots = createClientBudget(limits.maxConnections)
  const admit = (request: Request, response: Response, refusal?: number): void => {
    const connection = connections.get(connectionKey(request.socket))
    const isOverLimit = request.httpVersionMajor < 2 && (connection?.exchanges.length ?? 0) >= maxPipelined
    if (isOverLimit || connection?.account.hasBacklog()) connection?.shed()
    // Node parses the rest of its input unless the TLS socket or the session is destroyed too.
    if (!connection?.account.isOpen)
      return void ('stream' in request ? request.stream.session : request.socket)?.destroy()
    void runExchange(request, response, connection, limits, refusal === undefined ? handle : refuseWith(refusal))
  }
  // Node would answer three kinds of requests itself, and they would not be counted: those without `Host`, with an
  // unknown `Expect`, and HTTP/2's CONNECT. They get Node's statuses. The limit on headers is that of its HTTP/2.
  Object.assign(server, { requireHostHeader: false, maxHeadersCount: 128 })
  server.on('request', (request: Request, response: Response) =>
    admit(request, response, request.httpVersion === '1.1' && request.headers.host === undefined ? 400 : undefined),
  )
  server.on('checkExpectation', (request: Request, response: Response) => admit(request, response, 417))
  server.on('connect', (request: Request, response: Response) =>
    request.httpVersionMajor < 2 ? request.socket.destroy() : admit(request, response, 405),
  )
  return (socket) => {
    const key = connectionKey(socket)
    const address = socket.remoteAddress ?? ''
    const shed = (): void => {
      limits.onShed()
      destroy()
    }
    const [slot, account] = [slots.open(address, shed), limits.budget.open(address, shed)]
    let isDestroyed = false
    const destroy = (): void => {
      if (isDestroyed) return
      isDestroyed = true
      if (connections.get(key) === connection) connections.delete(key)
      socket.destroy()
      for (const close of [...connection.exchanges]) close()
      slot.close()
      slot.release(1)
      account.close()
      account.release(limits.connectionBytes)
    }
    const freed = new Promise<void>((resolve) => socket.on('close', () => resolve()))
    const connection: TrackedConnection = { address, account, exchanges: [], freed, shed, destroy }
    connections.set(key, connection)
    socket.on('close', destroy)
    slot.take(1)
    if (account.isOpen) account.take(limits.connectionBytes)
    return connection
  }
}

/** Identifies a connection by its addresses, because a request's socket may be a wrapper of the accepted socket. */
function connectionKey({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`
}

function refuseWith(status: number): (exchange: HttpExchange) => Promise<void> {
  return async ({ response }) => {
    response.statusCode = status
    if (status === 400) response.setHeader('connection', 'close')
    response.end()
  }
}

async function runExchange<Request extends AnyRequest, Response extends AnyResponse>(
  request: Request,
  response: Response,
  connection: TrackedConnection,
  { maxBodyBytes }: HttpLimits,
  handle: (exchange: HttpExchange<Request, Response>) => Promise<void>,
): Promise<void> {
  const { account, exchanges } = connection
  const { promise: closed, resolve } = Promise.withResolvers<void>()
  const close = (): void => {
    if (!exchange.isOpen) return
    exchanges.splice(exchanges.indexOf(close), 1)
    // An HTTP/2 stream lives until a full garbage collection, and its listeners would keep the exchange that long.
    closing.off('close', close)
    exchange.isOpen = false
    resolve()
  }
  let reservedBytes = 0
  const reserve = (bytes: number): boolean => {
    if (!exchange.isOpen) return false
    reservedBytes += bytes
    account.take(bytes)
    return exchange.isOpen
  }
  // Every body is read at once, because Node would buffer an unread one without a charge.
  const hasEnded = 'stream' in request && request.stream.endAfterHeaders
  // The buffer doubles as the body arrives, but not beyond the announced length.
  const maxBytes = Math.min(maxBodyBytes, Number(request.headers['content-length']) || maxBodyBytes)
  const body = hasEnded ? noBody : readBody(request, maxBytes, reserve, closed)
  const exchange = { request, response, connection, body, closed, isOpen: true, reserve }
  exchanges.push(close)
  const closing: EventEmitter = 'stream' in request ? request.stream : response
  closing.on('close', close)
  // A header is kept both raw and parsed. `rawHeaders` of HTTP/2 includes the path.
  const headBytes = request.rawHeaders.reduce((sum, text) => sum + text.length + 32, request.url?.length ?? 0)
  if (reserve(requestBytes + 2 * headBytes)) await handle(exchange).catch(connection.destroy)
  await closed
  if (!account.isOpen) await connection.freed
  account.release(reservedBytes)
}
