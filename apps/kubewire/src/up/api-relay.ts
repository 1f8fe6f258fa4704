// `kubewire up` runs a demo cluster in network namespaces, but its API server listens on the host's loopback, which
// they cannot reach. This relay connects them through a Unix socket, which works across network namespaces:
//
//   TCP port in the node's namespace -> helper process (relay-child.ts) -> Unix socket -> this process -> API server

import { connect, createServer, type Server } from 'node:net'
import { join } from 'node:path'
import { startHelperProcess } from './child.ts'
import { DemoError } from './netns.ts'
import { type DemoLayout, demoNetwork } from './plan.ts'

/** Starts both halves of the relay to the API server. Resolves when the helper listens. */
export async function startApiRelay(layout: DemoLayout, apiServerPort: number): Promise<{ close(): Promise<void> }> {
  const socketPath = join(layout.stateDirectory, 'api.sock')
  const unixServer = createServer({ allowHalfOpen: true }, (relaySocket) => {
    const apiServerSocket = connect({ port: apiServerPort, host: '127.0.0.1', allowHalfOpen: true })
    relaySocket.pipe(apiServerSocket)
    apiServerSocket.pipe(relaySocket)
    const destroySockets = (): void => {
      relaySocket.destroy()
      apiServerSocket.destroy()
    }
    for (const socket of [relaySocket, apiServerSocket]) socket.on('error', destroySockets).on('close', destroySockets)
  })
  await listenOn(unixServer, socketPath)
  // The hidden command `kubewire __relay` runs the helper. It prints the line `ok` once it listens.
  const child = startHelperProcess(layout.networkNamespaces.node, ['__relay', String(demoNetwork.apiPort), socketPath])
  const startupLine = await child.readLine()
  if (startupLine !== 'ok') throw new DemoError(startupLine)
  return {
    close: async () => {
      await child.close()
      await new Promise((resolve) => unixServer.close(resolve))
    },
  }
}

function listenOn(server: Server, path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen(path, resolve)
  })
}
