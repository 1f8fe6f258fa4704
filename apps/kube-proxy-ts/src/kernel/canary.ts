// Detects that another program, such as a firewall reload, has flushed iptables. Each IP family has its own monitor.
//
// An empty canary chain is created in the mangle, nat and filter tables, and the one in mangle is checked every period.
// A flush proceeds table by table, so once that chain is gone, the monitor waits up to 5 s for the other two to
// disappear before it resyncs.
// Source: kube-proxy 1.36 pkg/util/iptables/monitor. If iptables exits with status 4 (a lock or resource error),
// `hasChain` throws, and the chain is not considered gone, as kube-proxy intends.

import type { Clock } from '@kubewire/daemon-kit'
import { chainNames } from '@kubewire/iptables-gen/internal'
import { messageOf } from '@kubewire/kube-model/internal'
import type { Iptables } from './iptables.ts'

const tables = ['mangle', 'nat', 'filter'] as const
const flushPollMs = 100
const flushLimitMs = 5000

export interface CanaryOptions {
  readonly iptables: Pick<Iptables, 'ensureChain' | 'hasChain'>
  readonly periodMs: number
  readonly clock: Clock
  readonly signal: AbortSignal
  /** Called after a flush, to reinstall all rules. */
  readonly onFlush: () => Promise<void>
  readonly onProblem: (message: string) => void
}

/** Creates the canary chains and monitors them until the signal aborts. Recreates them after each flush. */
export async function watchCanary(options: CanaryOptions): Promise<void> {
  const { clock, signal, periodMs } = options
  while (!signal.aborted) {
    if (!(await createCanaries(options))) {
      await clock.sleep(periodMs, signal)
      continue
    }
    // Sleep before the first check, to avoid a busy loop if a broken iptables always exits with status 1. That status
    // means "already exists" when a chain is created, but "does not exist" when it is checked.
    do await clock.sleep(periodMs, signal)
    while (!signal.aborted && !(await isCanaryGone(options, 'mangle')))
    if (signal.aborted) return
    await waitForFlush(options)
    await options.onFlush()
  }
}

async function createCanaries({ iptables, onProblem }: CanaryOptions): Promise<boolean> {
  try {
    for (const table of tables) await iptables.ensureChain(table, chainNames.canary)
    return true
  } catch (error) {
    onProblem(`Failed to create the canary chains; retrying: ${messageOf(error)}`)
    return false
  }
}

async function isCanaryGone({ iptables, onProblem }: CanaryOptions, table: string): Promise<boolean> {
  try {
    return !(await iptables.hasChain(table, chainNames.canary))
  } catch (error) {
    // A lock or resource error does not show that the chain is gone.
    onProblem(`Failed to check the canary chain; retrying: ${messageOf(error)}`)
    return false
  }
}

async function waitForFlush(options: CanaryOptions): Promise<void> {
  const { clock, signal } = options
  const deadlineMs = clock.nowMs() + flushLimitMs
  while (!signal.aborted && clock.nowMs() < deadlineMs) {
    if ((await isCanaryGone(options, 'nat')) && (await isCanaryGone(options, 'filter'))) return
    await clock.sleep(flushPollMs, signal)
  }
}
