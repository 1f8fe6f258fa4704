// Loads an HTTP port of a daemon on loopback, as one careless or hostile client would, and measures what that costs.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Netns } from './netns.ts'
import { mustRun } from './process.ts'

/** The loads that apply to every HTTP/1.1 port. */
export const commonLoads = [
  '1,000 pipelined requests',
  '250 connections of 30 pipelined requests',
  '600 connections with one request',
  '600 unfinished heads',
] as const

export const bodyLoads = ['unfinished bodies', 'bodies in chunks of one byte'] as const

export const streamLoads = [
  'unread HTTP/2 responses',
  'HTTP/2 streams with large headers',
  'unfinished HTTP/2 bodies',
] as const

export interface Flood {
  readonly load: (typeof commonLoads | typeof bodyLoads | typeof streamLoads)[number] | 'bodies of empty JSON objects'
  /** Only its scheme, port and path are used. The host is always 127.0.0.1. */
  readonly url: string
  /** The URLs that another client gets while the load's connections are open. */
  readonly probes: readonly string[]
  readonly headers?: Readonly<Record<string, string>>
  readonly bodyBytes?: number
}

/** Returns the status of each probe, or 0 if it failed, and the peak growth of the process that grew most. */
export async function flood(
  pids: readonly number[],
  options: Flood,
  netns?: Netns,
): Promise<{ readonly statuses: readonly number[]; readonly grownMiB: number }> {
  const grownMiB = watchGrowth(pids)
  const client = {
    program: process.execPath,
    args: [join(import.meta.dirname, 'flood-child.ts'), JSON.stringify(options)],
  }
  const statuses = JSON.parse(await mustRun({ ...(netns?.inside(client) ?? client), timeoutMs: 120_000 }))
  return { statuses, grownMiB: grownMiB() }
}

/** Returns a function that gives the peak growth since this call, in MiB, of the process that grew most. */
export function watchGrowth(pids: readonly number[]): () => number {
  // This resets the peak to the current value: proc_pid_clear_refs(5).
  for (const pid of pids) writeFileSync(`/proc/${pid}/clear_refs`, '5')
  const before = pids.map(peakMiB)
  return () => Math.max(...pids.map((pid, i) => peakMiB(pid) - (before[i] ?? 0)))
}

function peakMiB(pid: number): number {
  return Math.round(Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024)
}

/**
 * Returns the NODE_OPTIONS that imitate a memory limit of up to 512 MiB. V8 collects garbage sooner if its old generation
 * is small, and under such a limit Node gives it 256 MiB.
 */
export function imitateMemoryLimit(limitMiB: number): string {
  return `--max-old-space-size=256 --import=data:text/javascript,process.constrainedMemory=()=>${limitMiB * 2 ** 20}`
}
