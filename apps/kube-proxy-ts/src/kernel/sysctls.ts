// Reads and writes sysctls through /proc/sys, for the startup code.

import { readFile, writeFile } from 'node:fs/promises'

/** The sysctl that allows routing to and from 127.0.0.0/8, which NodePorts on localhost need. */
export const routeLocalnetSysctl = 'net/ipv4/conf/all/route_localnet'

/** Returns the value of a sysctl such as `net/netfilter/nf_conntrack_max`, or `undefined` if it cannot be read. */
export async function readSysctl(path: string): Promise<number | undefined> {
  try {
    return Number((await readFile(`/proc/sys/${path}`, 'utf8')).trim())
  } catch {
    return undefined
  }
}

/** Writes a sysctl unless it already has the value. Rejects with Node's error. */
export async function writeSysctl(path: string, value: number): Promise<void> {
  if ((await readSysctl(path)) !== value) await writeFile(`/proc/sys/${path}`, String(value))
}
