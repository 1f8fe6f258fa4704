// Polls the kernel for changes that require a resync: flushed iptables tables, rules modified by another process, and
// changed NodePort addresses. `startProxying` starts it after the first sync attempt.

import { chainNames } from '@kubewire/iptables-gen/internal'
import { watchCanary } from '../kernel/canary.ts'
import { watchForeignChanges } from '../kernel/foreign-changes.ts'
import { familyName, type UsableFamily } from '../kernel/platform.ts'
import type { ProxyContext } from '../proxy-context.ts'
import type { RunningFamily } from './start-family.ts'

/** Starts the polling loops of every IP family. They run until shutdown. */
export function watchKernel(
  context: ProxyContext,
  families: readonly UsableFamily[],
  runningFamilies: readonly RunningFamily[],
): void {
  for (const usableFamily of families) {
    const runningFamily = runningFamilies.find(({ family }) => family === usableFamily.family)
    if (runningFamily === undefined) continue
    if (usableFamily.kind === 'iptables') watchFlush(context, usableFamily, runningFamily)
    watchRules(context, runningFamily)
    void watchAddresses(context, runningFamily)
  }
}

// Addresses are polled at least this often, so that a virtual IP that fails over to this node does not wait a whole
// `syncPeriod` for its NodePorts.
const maxAddressPeriodMs = 5000

async function watchAddresses(
  context: ProxyContext,
  { family, haveAddressesChanged, requestSync }: RunningFamily,
): Promise<void> {
  const { periodMs, clock, signal, onProblem } = pollOptions(context)
  for (;;) {
    await clock.sleep(Math.min(periodMs, maxAddressPeriodMs), signal)
    if (signal.aborted) return
    try {
      if (!haveAddressesChanged()) continue
      context.options.log.info('The addresses that serve NodePorts changed; resyncing', { family: familyName(family) })
      requestSync()
    } catch (error) {
      onProblem(`Failed to read the node's addresses; retrying: ${String(error)}`)
    }
  }
}

/**
 * Resyncs when the canary chain, an empty marker chain, disappears. That shows that another program has flushed
 * iptables.
 */
function watchFlush(
  context: ProxyContext,
  { family, iptables }: Extract<UsableFamily, { readonly kind: 'iptables' }>,
  { proxier, syncNow }: RunningFamily,
): void {
  const ip_family = familyName(family)
  const { log } = context.options
  void watchCanary({
    ...pollOptions(context),
    iptables,
    onFlush: async () => {
      context.metrics.foreignChanges.inc({ ip_family, found_by: 'canary' })
      log.info(`${chainNames.canary} was deleted; resyncing all rules`, { family: ip_family })
      // A full sync does not trust the remembered rules. `syncNow`, unlike `requestSync`, bypasses the rate limit.
      proxier.forceFullSync()
      await syncNow()
    },
  })
}

function pollOptions({ options: { configuration, log, shutdown }, clock }: ProxyContext) {
  const onProblem = (message: string): void => log.warn(message)
  return { periodMs: configuration.syncPeriodMs, clock, signal: shutdown.signal, onProblem }
}

// Starts the periodic audit, which compares the kernel's rules with those that the proxy installed, and resyncs if they
// differ. In nftables mode it covers the whole table, so it also detects a flush without a canary.
function watchRules(context: ProxyContext, { family, proxier, audit, requestSync }: RunningFamily): void {
  if (audit === undefined) return
  const ip_family = familyName(family)
  const { mode, syncPeriodMs } = context.options.configuration
  void watchForeignChanges({
    ...pollOptions(context),
    // The families take turns with nft, so a sync would wait for both listings if their audits began together.
    firstDelayMs: mode === 'nftables' && family === 6 ? syncPeriodMs / 2 : syncPeriodMs,
    audit,
    onDifference: (difference) => {
      context.metrics.foreignChanges.inc({ ip_family, found_by: 'audit' })
      context.options.log.warn('Another process modified the installed rules; resyncing', {
        family: ip_family,
        found: difference,
      })
      proxier.forceFullSync()
      requestSync()
    },
  })
}
