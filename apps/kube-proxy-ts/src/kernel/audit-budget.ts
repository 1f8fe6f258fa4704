// Limits the time that the iptables audit spends on large chains and tables. A read that exceeds its budget is skipped
// in the next turns, while the quick ones still run in every turn.

import type { Clock } from '@kubewire/daemon-kit'

/** The time that one read may take per turn, on average. On a busy node, much of it is spent waiting for a CPU. */
const budgetMs = 1000
/** A read is not skipped for longer than this, however slow it is. */
const maxSkipMs = 120_000

export interface AuditBudget {
  /** Grants a read its budget for one more turn, and reports whether it may run. */
  takeTurn(read: string): boolean
  /** Charges a read for the time since `startMs`. */
  charge(read: string, startMs: number): void
}

export function createAuditBudget(clock: Pick<Clock, 'nowMs'>): AuditBudget {
  const slowReads = new Map<string, { turnsToSkip: number; readonly dueMs: number }>()
  return {
    takeTurn(read) {
      for (const [name, { dueMs }] of slowReads) if (clock.nowMs() >= dueMs) slowReads.delete(name)
      const slowRead = slowReads.get(read)
      if (slowRead === undefined) return true
      slowRead.turnsToSkip -= 1
      if (slowRead.turnsToSkip === 0) slowReads.delete(read)
      return false
    },
    charge(read, startMs) {
      const turnsToSkip = Math.floor((clock.nowMs() - startMs) / budgetMs)
      if (turnsToSkip > 0) slowReads.set(read, { turnsToSkip, dueMs: startMs + maxSkipMs })
    },
  }
}
