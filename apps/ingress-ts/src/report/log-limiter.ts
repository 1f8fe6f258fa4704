// Rate-limits the log lines about problems in cluster objects, so that an outage that affects thousands of objects does
// not flood the log. The caller assigns similar messages to a group. In each group, the first 20 per minute are logged
// individually, and the rest are summarized at most once every 10 seconds.

import type { Log } from '@kubewire/daemon-kit'

type Level = 'info' | 'warn' | 'error'

/** Counts the log lines of each group. A group's name is also the message of its summary. */
export interface LogLimiter {
  /**
   * Reports whether the caller may log a line about the object named `object`. If not, the object is counted in the
   * next summary, and the caller logs the line only at debug level (`--v=3`). A group's summaries use the `level` of
   * its first call.
   */
  shouldLog(group: string, level: Level, object: string): boolean
  /** Logs the summaries that are due. The limiter has no timer, so the caller must call this regularly. */
  logDueSummaries(): void
}

interface Group {
  readonly level: Level
  windowEndMs: number
  /** The number of lines requested in the current one-minute window. */
  linesInWindow: number
  nextSummaryMs: number
  /** The objects that were not logged individually since the last summary. */
  readonly omittedObjects: Set<string>
}

const linesPerWindow = 20
const windowMs = 60_000
const summaryIntervalMs = 10_000
const maxExamples = 5

export function createLogLimiter(log: Log, nowMs: () => number): LogLimiter {
  const groups = new Map<string, Group>()
  return {
    shouldLog: (name, level, object) => {
      const group = groups.get(name) ?? {
        level,
        windowEndMs: 0,
        linesInWindow: 0,
        nextSummaryMs: 0,
        omittedObjects: new Set(),
      }
      groups.set(name, group)
      if (nowMs() >= group.windowEndMs) {
        group.windowEndMs = nowMs() + windowMs
        group.linesInWindow = 0
      }
      group.linesInWindow++
      if (group.linesInWindow <= linesPerWindow) return true
      group.omittedObjects.add(object)
      return false
    },
    logDueSummaries: () => {
      for (const [name, group] of groups) {
        const { level, omittedObjects } = group
        if (omittedObjects.size === 0 || nowMs() < group.nextSummaryMs) continue
        const examples = [...omittedObjects].slice(0, maxExamples).join(', ')
        log[level](`${name}; --v=3 logs each`, { count: omittedObjects.size, examples })
        omittedObjects.clear()
        group.nextSummaryMs = nowMs() + summaryIntervalMs
      }
    },
  }
}
