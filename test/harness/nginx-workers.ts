// Waits for the end of an nginx reload. The master starts the new workers first and signals the old ones about 100 ms
// later. Until then a connection may still get the old configuration, and a UDP response may be lost, because the old
// worker closes the socket on which it would send it.

import { readFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { readProc } from './pids.ts'

/** Resolves when only one generation of workers accepts connections, in both the HTTP and the TCP/UDP nginx. */
export async function waitForOldWorkers(runDir: string, limitMs = 30_000): Promise<void> {
  const endMs = Date.now() + limitMs
  while ([runDir, join(runDir, 'streams')].some(hasAcceptingOldWorkers)) {
    if (Date.now() > endMs) throw new Error(`old nginx workers still accept connections after ${limitMs} ms`)
    await sleep(20)
  }
}

function hasAcceptingOldWorkers(runDir: string): boolean {
  const master = readMasterPid(runDir)
  return master !== undefined && countAcceptingWorkers(master) > configuredWorkers(runDir)
}

/** Returns `undefined` if nginx is not running. The TCP/UDP nginx runs only while it has ports. */
function readMasterPid(runDir: string): number | undefined {
  try {
    return Number(readFileSync(join(runDir, 'nginx.pid'), 'utf8'))
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined
    throw error
  }
}

function countAcceptingWorkers(master: number): number {
  const children = readProc(master, `task/${master}/children`).split(' ').filter(Boolean)
  const titles = children.map((pid) => readProc(Number(pid), 'cmdline'))
  return titles.filter((title) => title.startsWith('nginx: worker') && !title.includes('is shutting down')).length
}

function configuredWorkers(runDir: string): number {
  const count = /^worker_processes "?(\d+)/m.exec(readFileSync(join(runDir, 'nginx.conf'), 'utf8'))?.[1]
  return count === undefined ? cpus().length : Number(count)
}
