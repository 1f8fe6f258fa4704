// Implements `HttpConnection` over HTTP/1.1.

import { Agent, type IncomingMessage, type OutgoingHttpHeaders, request as requestHttp } from 'node:http'
import type { Socket } from 'node:net'
import { abortError } from './cancellable.ts'
import { connectionError, errorCode, type HttpConnection, type WireRequest, type WireResponse } from './connection.ts'

/** The headers and path prefix that are added to every request on the connection. */
export interface Http1Target {
  readonly headers: OutgoingHttpHeaders
  /** The server's origin if the peer is a forward proxy, which needs absolute URLs. Otherwise empty. */
  readonly pathPrefix: string
}

/**
 * The idle time before TCP keep-alive probes start. The probes detect only an unreachable host. A server that is
 * reachable but stuck is detected by an idle timeout instead.
 */
export const tcpKeepAliveMs = 30_000

/** Wraps a connected socket as an HTTP/1.1 connection. */
export function createHttp1Connection(socket: Socket, target: Http1Target): HttpConnection {
  // A dedicated agent for this one socket. Its `free` event signals that the socket can take another request.
  const agent = new Agent({ keepAlive: true, keepAliveMsecs: tcpKeepAliveMs })
  Object.assign(agent, { createConnection: () => socket })
  // An idle connection must not keep the process alive. `send` references the socket again.
  socket.unref()
  let isIdle = true
  let closesWhenIdle = false
  agent.on('free', () => {
    isIdle = true
    if (closesWhenIdle) socket.destroy()
  })
  return {
    isMultiplexed: false,
    closed: new Promise((resolve) => socket.once('close', resolve)),
    canSend: () => isIdle && socket.writable,
    send: (request) => {
      isIdle = false
      socket.ref()
      return sendRequest(agent, target, request)
    },
    closeWhenIdle: () => {
      closesWhenIdle = true
      if (isIdle) socket.destroy()
    },
    destroy: () => void socket.destroy(),
  }
}

/** Sends one request, and resolves when the response headers arrive. An idle timeout of 0 disables that timeout. */
function sendRequest(agent: Agent, target: Http1Target, wireRequest: WireRequest): Promise<WireResponse> {
  const { method, path, headers, body, signal, idleTimeoutMs = 0 } = wireRequest
  return new Promise((resolve, reject) => {
    const request = requestHttp({
      agent,
      method,
      path: target.pathPrefix + path,
      headers: { ...target.headers, ...headers },
    })
    let response: IncomingMessage | undefined
    // Do not destroy a finished response, because its connection may already carry the next request.
    const abort = (): void => {
      if (response === undefined) request.destroy(abortError())
      else if (!response.readableEnded) response.destroy(abortError())
    }
    // A response that has fully arrived is drained instead of destroyed, which keeps the connection reusable.
    const cancel = (): void => {
      if (response?.complete) response.resume()
      else abort()
    }
    signal.addEventListener('abort', abort)
    request.once('close', () => signal.removeEventListener('abort', abort))
    request.setTimeout(idleTimeoutMs, () => {
      if (!response?.complete) request.destroy(connectionError('ETIMEDOUT', `no data for ${idleTimeoutMs} ms`))
    })
    // Node writes nothing before it assigns the socket. It may close one that has unread bytes instead, even if
    // they are only TLS session tickets.
    let hasSocket = false
    request.once('socket', () => {
      hasSocket = true
    })
    request.on('error', (error) => {
      const isUnsent = !hasSocket && errorCode(error) === 'ECONNRESET'
      reject(isUnsent ? connectionError('REFUSED_STREAM', 'the connection closed before the request was sent') : error)
    })
    request.once('response', (message) => {
      // The reader of the body receives any error. This listener prevents an uncaught exception before reading starts.
      response = message.on('error', () => undefined)
      resolve({ statusCode: message.statusCode ?? 0, headers: message.headers, body: message, cancel })
    })
    request.end(body)
  })
}
