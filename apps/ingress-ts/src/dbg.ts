// Both sides of the debug command: the client `ingress-ts dbg`, which the image installs as /dbg, and the controller's
// Unix socket that it connects to. The output can contain private keys, so the socket is in a directory that only the
// controller's user can enter.

import { once } from 'node:events'
import { mkdirSync, rmSync } from 'node:fs'
import { connect, createServer, type Server } from 'node:net'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { parseArgs } from 'node:util'
import { ingressFlags, inspectState } from '@kubewire/nginx-gen/internal'

const usage =
  'Usage: dbg [--run-directory DIR] backends all|list|get NAME | certs get HOST | conf | general | end-sessions\n'

// The exit status, which is the first character of a response.
const success = '0'
const failure = '1'

const dbgSocketPath = (runDir: string): string => join(runDir, 'debug/dbg.sock')

/** The controller's state and actions that the commands use. */
export interface DbgParts {
  /**
   * Returns what the commands print: the served hosts and backends, the data pushed to nginx at run time (such as
   * endpoints and certificates), and nginx.conf. Returns `undefined` before nginx has started.
   */
  readonly runningState: () => Parameters<typeof inspectState>[0] | undefined
  /**
   * Carries out `end-sessions`, and returns its output. A configuration change can deny a request that is still open.
   * If it shares an HTTP/2 connection with other requests, it stays open; this command closes such connections.
   */
  readonly endSessions: () => string
}

/**
 * Listens for `dbg` commands. A request is one line; the response is the exit status (`0` or `1`) followed by the
 * output.
 */
export async function serveDbg(runDir: string, { runningState, endSessions }: DbgParts): Promise<Server> {
  const path = dbgSocketPath(runDir)
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  rmSync(path, { force: true })
  // The protocol is deliberately not HTTP: in a Pod, nginx runs as the same user, and must not be able to proxy a
  // request to this socket.
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.on('error', () => socket.destroy())
    socket.once('data', (command) => {
      const line = String(command).trim()
      if (line === 'end-sessions') return void socket.end(`${success}${endSessions()}`)
      const state = runningState()
      if (state === undefined) return void socket.end(`${failure}nginx has not started yet\n`)
      // `inspectState` runs all other commands. If it has no output for the line, the response is the usage text.
      const output = inspectState(state, line.split(' '))
      socket.end(output === undefined ? `${failure}${usage}` : `${success}${output}`)
    })
  })
  await once(server.listen(path).unref(), 'listening')
  return server
}

/** Sends one command to the controller in this container, prints the output, and returns the exit status. */
export async function runDbg(argv: readonly string[]): Promise<number> {
  const { values, positionals } = parseArgs({
    args: [...argv],
    strict: false,
    // `--status-port` is ignored. It is declared so that its value is not taken for a word of the command.
    options: { 'run-directory': { type: 'string' }, 'status-port': { type: 'string' } },
  })
  const socketPath = dbgSocketPath(String(values['run-directory'] ?? ingressFlags['run-directory'].default))
  try {
    const response = await text(connect(socketPath).end(`${positionals.join(' ')}\n`))
    const isOk = response.startsWith(success)
    const outputStream = isOk ? process.stdout : process.stderr
    outputStream.write(response.slice(1))
    return isOk ? 0 : 1
  } catch (error) {
    process.stderr.write(`failed to reach the controller at ${socketPath}: ${error}\n`)
    return 1
  }
}
