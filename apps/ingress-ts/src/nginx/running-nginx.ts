// Finds an nginx that a previous controller left running. The controller calls this at startup, and takes that nginx
// over instead of restarting it.

import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { fetchRunningConfigId, withoutConfigId } from './config-id.ts'
import { listChildPids, listWorkers, readOrEmpty, readProcessTitle } from './nginx-proc.ts'

/** An nginx master process that uses the controller's run directory. */
export interface RunningNginx {
  readonly pid: number
  /** The text of nginx.conf, or `undefined` if the workers may be running a different configuration. */
  readonly configText: string | undefined
  /** Whether it is shutting down, and so no longer listens. */
  readonly isQuitting: boolean
}

/** Returns the nginx that runs in this directory, if there is one. */
export async function findRunningNginx(runDir: string): Promise<RunningNginx | undefined> {
  const pid = Number(readOrEmpty(join(runDir, 'nginx.pid')).trim())
  if (!Number.isInteger(pid) || pid < 2) return undefined
  // The PID may have been reused by another program.
  const title = readProcessTitle(pid)
  if (!title.startsWith('nginx: master') || !title.includes(runDir)) return undefined
  const workers = listWorkers(pid)
  const isQuitting = workers.length > 0 && workers.every(({ isExiting }) => isExiting)
  return { pid, configText: await readRunningConfig(pid, runDir), isQuitting }
}

/**
 * Returns the text of nginx.conf, without its ID, if the workers are running it. The controller writes a random ID into
 * each configuration, and the workers report theirs over a Unix socket. Older controller releases write no ID; such a
 * file counts as running if all child processes started after it was written.
 */
async function readRunningConfig(master: number, runDir: string): Promise<string | undefined> {
  const file = join(runDir, 'nginx.conf')
  try {
    const { text, id } = withoutConfigId(readFileSync(file, 'utf8'))
    if (id !== undefined) return id === (await fetchRunningConfigId(runDir)) ? text : undefined
    const startsMs = listChildPids(master).map((pid) => statSync(`/proc/${pid}`).ctimeMs)
    return startsMs.length > 0 && Math.min(...startsMs) >= statSync(file).mtimeMs ? text : undefined
  } catch {
    return undefined
  }
}
