// Debian's docker-registry on the loopback interface of the workstation and of each node, all with the same files.

import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../../tools/image/run.ts'
import { eventually } from './wait.ts'

/** containerd speaks plain HTTP to loopback without being told to. */
export const loopbackRegistry = '127.0.0.1:5000'

/** Runs the steps while the registry listens in each of these networks, which are given as command prefixes. */
export async function withLoopbackRegistry(
  directory: string,
  networks: readonly (readonly string[])[],
  steps: () => Promise<unknown>,
): Promise<void> {
  const file = join(directory, 'registry.yaml')
  const storage = { filesystem: { rootdirectory: join(directory, 'registry') } }
  writeFileSync(file, JSON.stringify({ version: '0.1', storage, http: { addr: loopbackRegistry } }))
  const servers = networks.map(([program = '', ...args]) =>
    spawn(program, [...args, 'docker-registry', 'serve', file], { stdio: 'ignore' }),
  )
  try {
    for (const network of networks)
      await eventually(() => run([...network, 'curl', '-fsS', '--noproxy', '*', `http://${loopbackRegistry}/v2/`]), 30)
    await steps()
  } finally {
    for (const server of servers) server.kill()
  }
}
