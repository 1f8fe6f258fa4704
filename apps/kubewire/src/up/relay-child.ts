// A helper process of `kubewire up`, which runs a demo cluster in network namespaces. The demo's API server is outside
// those namespaces, so the daemons inside reach it through this relay. The relay accepts TCP connections in the node's
// namespace, and forwards each to a Unix socket, which works across namespaces. TLS is passed through.

import { connect, createServer } from 'node:net'

/**
 * Listens on all addresses at `port`, and relays to `socketPath`. Prints `ok` once it listens, and exits when standard
 * input ends.
 */
export function runRelayChild(port: number, socketPath: string): void {
  const server = createServer({ allowHalfOpen: true }, (clientSocket) => {
    const apiServerSocket = connect({ path: socketPath, allowHalfOpen: true })
    clientSocket.pipe(apiServerSocket)
    apiServerSocket.pipe(clientSocket)
    const destroySockets = (): void => {
      clientSocket.destroy()
      apiServerSocket.destroy()
    }
    clientSocket.on('error', destroySockets)
    apiServerSocket.on('error', destroySockets)
    clientSocket.on('close', destroySockets)
    apiServerSocket.on('close', destroySockets)
  })
  server.maxConnections = 512
  server.listen({ port }, () => process.stdout.write('ok\n'))
  process.stdin.resume().on('end', () => process.exit(0))
}
