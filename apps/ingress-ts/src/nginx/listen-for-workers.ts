// Opens a Unix socket in the run directory for nginx's workers. Used for request metrics, spans and session checks.

import { once } from 'node:events'
import { chmodSync, chownSync, rmSync, statSync } from 'node:fs'
import type { Server } from 'node:net'
import { dirname, join } from 'node:path'

/**
 * Makes `server` listen on `path`, replacing a stale socket. Only the controller's user and the workers' group may
 * connect.
 */
export async function listenForWorkers(server: Server, path: string): Promise<Server> {
  rmSync(path, { force: true })
  await once(server.listen(path), 'listening')
  // Take the workers' group from the sibling directory `files/`, which that group owns.
  if (process.getuid?.() === 0) chownSync(path, 0, statSync(join(dirname(path), 'files')).gid)
  chmodSync(path, 0o660)
  return server
}
