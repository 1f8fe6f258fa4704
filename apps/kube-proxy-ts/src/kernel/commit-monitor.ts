// Follows the nftables commits of the node, for both IP families. nft and iptables-nft restart a listing after any
// commit, so beside a program that commits often, a large listing never ends. And while no other program commits, the
// proxy's rules need no audit.

import { type Clock, type Log, systemClock } from '@kubewire/daemon-kit'
import { createGenerationReader } from './generation.ts'

/** Thrown for a read that was given up. It says nothing about whether the table or chain exists. */
export class AbandonedReadError extends Error {
  override readonly name = 'AbandonedReadError'
}

/** A `catch` handler that turns an abandoned read into a result. */
export function keepIfAbandoned(error: unknown): AbandonedReadError {
  if (error instanceof AbandonedReadError) return error
  throw error
}

export interface CommitMonitor {
  /** Returns the *epoch*: a number that stays the same while only this process commits. `undefined` means unknown. */
  epoch(): number | undefined
  /** Runs a command of this process. `countCommits` says how many transactions it has committed. */
  write<T>(command: () => Promise<T>, countCommits: (result: T) => number): Promise<T>
  /** Runs a listing. If that keeps restarting, aborts it and throws `AbandonedReadError`. */
  read<T>(commandLine: string, command: (signal: AbortSignal) => Promise<T>): Promise<T>
  /** Runs a sync or a cleanup. If the generation is unknown, reads have a deadline meanwhile. */
  sync<T>(task: () => Promise<T>, kind?: 'sync' | 'cleanup'): Promise<T>
}

/** Only runs the commands. iptables-legacy has no generation, and never restarts a listing. */
export const noCommitMonitor: CommitMonitor = {
  epoch: () => undefined,
  write: (command) => command(),
  read: (_commandLine, command) => command(new AbortController().signal),
  sync: (task) => task(),
}

const pollMs = 100
const maxRestarts = 3
/** A short listing often fits between two commits after a few attempts, so every read gets this long. */
const graceMs = 1500
/** How long a sync waits for a read if restarts cannot be counted. */
const deadlineMs = 10_000
/** An abandoned read is logged only if there was none for this long. */
const logSilenceMs = 3_600_000

export function createCommitMonitor(
  log: Pick<Log, 'warn'>,
  clock: Clock = systemClock,
  readGeneration: () => number | undefined = createGenerationReader(),
): CommitMonitor {
  const runningSyncs = new Set<{ readonly startMs: number; readonly kind: string }>()
  let lastAbandonedMs = Number.NEGATIVE_INFINITY
  /** Resolves to the reason for abandoning a read that starts now, or to `undefined` once it has ended. */
  const watchRead = async (ended: AbortSignal): Promise<string | undefined> => {
    const startMs = clock.nowMs()
    let generation = readGeneration()
    let restarts = 0
    for (;;) {
      await clock.sleep(pollMs, ended)
      if (ended.aborted) return undefined
      const previous = generation
      generation = readGeneration()
      if (generation === undefined) {
        const [oldestSync] = runningSyncs
        if (oldestSync !== undefined && clock.nowMs() - Math.max(startMs, oldestSync.startMs) >= deadlineMs)
          return `a ${oldestSync.kind} has waited for ${deadlineMs / 1000} s`
      } else if (generation !== previous) {
        restarts += 1
        if (restarts >= maxRestarts && clock.nowMs() - startMs >= graceMs) return 'nftables commits keep restarting it'
      }
    }
  }
  return {
    ...trackEpoch(readGeneration),
    async read(commandLine, command) {
      const end = new AbortController()
      const watching = watchRead(end.signal)
      const reading = command(end.signal)
      const reason = await Promise.race([watching, reading.then(() => undefined)]).finally(() => end.abort())
      if (reason === undefined) return reading
      if (clock.nowMs() - lastAbandonedMs >= logSilenceMs)
        log.warn("Abandoned a read of the kernel's rules; continuing without it", { command: commandLine, reason })
      lastAbandonedMs = clock.nowMs()
      throw new AbandonedReadError(`${commandLine} was abandoned, because ${reason}`)
    },
    sync(task, kind = 'sync') {
      const sync = { startMs: clock.nowMs(), kind }
      runningSyncs.add(sync)
      return task().finally(() => runningSyncs.delete(sync))
    },
  }
}

/** Starts a new epoch whenever the generation differs from what this process's own commits explain. */
function trackEpoch(readGeneration: () => number | undefined): Pick<CommitMonitor, 'epoch' | 'write'> {
  let expected: number | undefined
  let current = 0
  let runningWrites = 0
  const epoch = (): number | undefined => {
    // A running write may or may not have committed yet, so the comparison waits for its end.
    if (runningWrites === 0) {
      const generation = readGeneration()
      if (generation !== expected) current += 1
      expected = generation
    }
    return expected === undefined ? undefined : current
  }
  return {
    epoch,
    async write(command, countCommits) {
      epoch()
      runningWrites += 1
      try {
        const result = await command()
        if (expected !== undefined) expected += countCommits(result)
        return result
      } finally {
        runningWrites -= 1
        epoch()
      }
    },
  }
}
