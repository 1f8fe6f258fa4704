// Remembers which iptables chains were found intact since another program last committed, so that the audit can skip
// them.

import type { CommitMonitor } from './commit-monitor.ts'

/** `epoch` is always the one from before the read, because a commit during the read may have been missed. */
export interface VerifiedChains {
  has(name: string): boolean
  hasAll(): boolean
  add(name: string, epoch: number | undefined): void
  addAll(epoch: number | undefined): void
  /** Forgets the chains that the round has not asked for, such as those of deleted Services. */
  endRound(): void
}

export function createVerifiedChains(monitor: Pick<CommitMonitor, 'epoch'>): VerifiedChains {
  let epochOfAll: number | undefined
  let thisRound = new Map<string, number | undefined>()
  let lastRound = new Map<string, number | undefined>()
  const isCurrent = (epoch: number | undefined): boolean => epoch !== undefined && epoch === monitor.epoch()
  return {
    has(name) {
      const epoch = thisRound.get(name) ?? lastRound.get(name)
      if (!isCurrent(epoch)) return false
      thisRound.set(name, epoch)
      return true
    },
    hasAll: () => isCurrent(epochOfAll),
    add: (name, epoch) => void thisRound.set(name, epoch),
    addAll(epoch) {
      epochOfAll = epoch
    },
    endRound() {
      lastRound = thisRound
      thisRound = new Map()
    },
  }
}
