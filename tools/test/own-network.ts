// A vitest pool that runs each test file in a network namespace of its own. A file can then choose a free port on the
// loopback interface and bind it later, whatever runs beside it, and its traffic cannot leave the machine.

import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import type { PoolOptions, PoolRunnerInitializer, PoolWorker } from 'vitest/node'
import { inOwnNetwork } from './network-namespace.mjs'

export const ownNetworkPool: PoolRunnerInitializer = { name: 'own-network', createPoolWorker }

function createPoolWorker({ distPath, env, execArgv }: PoolOptions): PoolWorker {
  const [execPath, ...args] = inOwnNetwork([process.execPath, ...execArgv])
  const options = { env, execPath, execArgv: args, serialization: 'advanced' } as const
  let child: ChildProcess
  return {
    name: ownNetworkPool.name,
    cacheFs: true,
    async start() {
      child = fork(join(distPath, 'workers/forks.js'), [], { ...options, stdio: ['ignore', 1, 2, 'ipc'] })
      await once(child, 'spawn')
    },
    async stop() {
      if (child.exitCode !== null || child.signalCode !== null) return
      const timer = setTimeout(() => child.kill('SIGKILL'), 500)
      child.kill()
      await once(child, 'exit')
      clearTimeout(timer)
    },
    on: (event, callback) => child.on(event, callback),
    off: (event, callback) => child.off(event, callback),
    send: (message) => child.send(message),
    deserialize: (data) => data,
  }
}
