// A Unix socket in the run directory that nginx's workers may connect to.

import { once } from 'node:events'
import { chmodSync, chownSync, rmSync, statSync } from 'node:fs'
import type { Server } from 'node:net'
import { dirname, join } from 'node:path'

/** Makes a server listen there, for the workers and for root. */
export async function listenForWorkers(server: Server, path: string): Promise<Server> {
  rmSync(path, { force: true })
  await once(server.listen(path), 'listening')
  // The directory `files/` beside it belongs to the group of the workers.
  if (process.getuid?.() === 0) chownSync(path, 0, statSync(join(dirname(path), 'files')).gid)
  chmodSync(path, 0o660)
  return server
}
