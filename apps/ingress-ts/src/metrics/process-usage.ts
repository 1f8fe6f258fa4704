// Reads the CPU, memory and I/O usage of nginx's processes from /proc, for nginx-metrics.ts.
// Source: proc(5), stat, status and io.

import { readdirSync } from 'node:fs'
import { readTextOrEmpty } from '@kubewire/daemon-kit/internal'

interface ProcessUsage {
  readonly count: number
  readonly cpuSeconds: number
  readonly readBytes: number
  readonly writeBytes: number
  readonly residentBytes: number
  readonly virtualBytes: number
  readonly oldestStartSeconds: number
}

/** The unit of the times in /proc/PID/stat (USER_HZ). */
const ticksPerSecond = 100

/** Sums the resource usage of the master processes with these PIDs and of their children. */
export function readProcessUsage(masters: readonly number[]): ProcessUsage {
  const stats = masters.length === 0 ? [] : readProcessTreeStats(masters)
  const sum = (read: (item: ProcessStat) => number): number => stats.reduce((total, item) => total + read(item), 0)
  const bootSeconds = Number(/^btime (\d+)/m.exec(readTextOrEmpty('/proc/stat'))?.[1] ?? 0)
  return {
    count: stats.length,
    cpuSeconds: sum((item) => item.cpuTicks) / ticksPerSecond,
    readBytes: sum((item) => item.readBytes),
    writeBytes: sum((item) => item.writeBytes),
    residentBytes: sum((item) => item.residentBytes),
    virtualBytes: sum((item) => item.virtualBytes),
    oldestStartSeconds:
      stats.length === 0 ? 0 : bootSeconds + Math.min(...stats.map((item) => item.startTicks)) / ticksPerSecond,
  }
}

interface ProcessStat {
  readonly parentPid: number
  readonly cpuTicks: number
  readonly startTicks: number
  readonly virtualBytes: number
  readonly residentBytes: number
  readonly readBytes: number
  readonly writeBytes: number
}

function readProcessTreeStats(masters: readonly number[]): readonly ProcessStat[] {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
  return pids.flatMap((pid) => {
    const stat = readProcessStat(pid)
    if (stat === undefined) return []
    return masters.includes(stat.parentPid) || masters.includes(Number(pid)) ? [stat] : []
  })
}

function readProcessStat(pid: string): ProcessStat | undefined {
  const text = readTextOrEmpty(`/proc/${pid}/stat`)
  if (text === '') return undefined
  // The command name in parentheses may contain spaces, so split after it. `field` takes the field numbers of proc(5),
  // in which the first field after the name is number 3.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
  const field = (at: number): number => Number(fields[at - 3] ?? 0)
  const io = readTextOrEmpty(`/proc/${pid}/io`)
  return {
    parentPid: field(4),
    // User time plus system time.
    cpuTicks: field(14) + field(15),
    startTicks: field(22),
    virtualBytes: field(23),
    // The stat file counts pages, whose size depends on the kernel.
    residentBytes: Number(/^VmRSS:\s+(\d+) kB/m.exec(readTextOrEmpty(`/proc/${pid}/status`))?.[1] ?? 0) * 1024,
    readBytes: Number(/^rchar: (\d+)/m.exec(io)?.[1] ?? 0),
    writeBytes: Number(/^wchar: (\d+)/m.exec(io)?.[1] ?? 0),
  }
}
