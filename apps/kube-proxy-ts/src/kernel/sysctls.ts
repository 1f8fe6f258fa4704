// Reads and writes kernel settings.

import { readFile, writeFile } from 'node:fs/promises'

export const routeLocalnet = 'net/ipv4/conf/all/route_localnet'

/** Value of a setting as `net/netfilter/name`; `undefined` when the kernel has none. */
export async function readSysctl(path: string): Promise<number | undefined> {
  try {
    return Number((await readFile(`/proc/sys/${path}`, 'utf8')).trim())
  } catch {
    return undefined
  }
}

/** Writes a setting unless it has the value already. Rejects with Node's error. */
export async function writeSysctl(path: string, value: number): Promise<void> {
  if ((await readSysctl(path)) !== value) await writeFile(`/proc/sys/${path}`, String(value))
}
