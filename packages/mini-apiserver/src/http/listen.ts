// The server's HTTP or HTTPS listener. So that tests can simulate an outage, it can also reset all connections and stop
// listening for a while.

import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import type { ServerCertificate } from './certificate.ts'

/** Where and how to listen. */
export interface ListenOptions {
  readonly address: string
  /** 0 picks a free port. */
  readonly port: number
  /** Serves HTTPS with this certificate. Without one, the listener serves plain HTTP. */
  readonly certificate?: ServerCertificate
}

/** Handles one HTTP request. */
export type RequestHandler = (message: IncomingMessage, response: ServerResponse) => Promise<void>

/** An open listener. */
export interface HttpListener {
  readonly port: number
  /** Resets every connection, watches included, without closing the listener. */
  dropConnections(): void
  /** Closes the listener and resets every connection, then listens on the same port again after `downMs`. */
  restart(downMs: number): void
  close(): Promise<void>
}

/** Starts listening. Rejects if the address cannot be bound. */
export async function listen(options: ListenOptions, handle: RequestHandler): Promise<HttpListener> {
  const sockets = new Set<Socket>()
  const open = (port: number) => openServer({ ...options, port }, handle, sockets)
  let server = await open(options.port)
  const { port } = server.address() as AddressInfo
  let isClosed = false
  let timer: NodeJS.Timeout | undefined
  const dropConnections = (): void => {
    for (const socket of sockets) socket.resetAndDestroy()
  }
  return {
    port,
    dropConnections,
    restart: (downMs) => {
      server.close()
      dropConnections()
      const reopen = (): void => {
        if (isClosed) return
        open(port).then(
          (opened) => {
            server = opened
            if (isClosed) server.close()
          },
          () => {
            // The port could not be bound, so try again shortly.
            timer = setTimeout(reopen, 50)
          },
        )
      }
      timer = setTimeout(reopen, downMs)
    },
    close: () => {
      isClosed = true
      clearTimeout(timer)
      return new Promise((resolve) => {
        server.close(() => resolve())
        for (const socket of sockets) socket.destroy()
      })
    },
  }
}

/** Creates a server and binds it. `sockets` is kept up to date with its open connections, for the caller to reset. */
async function openServer(options: ListenOptions, handle: RequestHandler, sockets: Set<Socket>): Promise<Server> {
  const { certificate, address, port } = options
  const handler = (message: IncomingMessage, response: ServerResponse): void => {
    handle(message, response).catch((error: unknown) => {
      // Only a bug in this server gets here. Close the connection, so that the client does not hang.
      response.destroy()
      process.emitWarning(error instanceof Error ? error : String(error))
    })
  }
  const server: Server = certificate ? createTlsServer({ ...certificate }, handler) : createServer(handler)
  server.keepAliveTimeout = 120_000
  // 0 disables Node's time limit for receiving a request.
  server.requestTimeout = 0
  server.on('connection', (socket: Socket) => {
    sockets.add(socket)
    socket.setNoDelay(true)
    socket.on('close', () => sockets.delete(socket))
    socket.on('error', () => socket.destroy())
  })
  server.on('clientError', (_error, socket) => socket.destroy())
  server.on('tlsClientError', (_error, socket) => socket.destroy())
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen(port, address, () => {
      server.off('error', reject)
      resolve()
    })
  })
  return server
}
