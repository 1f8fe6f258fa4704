// Compares the output of `nft list table` with the table that the nftables backend installed, to detect changes by
// another process.
//
// nft versions print the same rule in different ways, so a difference in text may be only "formatting". A difference
// counts as formatting if it is still there directly after a repair has rewritten the object.

import type { Clock } from '@kubewire/daemon-kit'
import { type NftTable, parseNftListing } from '@kubewire/iptables-gen'
import { findNftDifferences, type NftDifference } from '@kubewire/iptables-gen/internal'
import type { IpFamily } from '@kubewire/kube-model'
import { AbandonedReadError, type CommitMonitor, keepIfAbandoned, noCommitMonitor } from './commit-monitor.ts'
import type { Nft } from './nft.ts'
import type { UnusedObjects } from './nft-unused-objects.ts'
import { createReadSchedule } from './read-schedule.ts'

export interface NftAuditOptions {
  readonly family: IpFamily
  readonly nft: Pick<Nft, 'listTable'>
  readonly monitor?: CommitMonitor
  readonly clock: Pick<Clock, 'nowMs'>
  /** Receives a description of differences that are formatting, and that audits ignore from then on. */
  readonly onFormatting?: (description: string) => void
}

/** No sync may run during either method. */
export interface NftAudit {
  /** Resolves to a description of the differences that need a repair, or to `undefined`. */
  run(installed: NftTable): Promise<string | undefined>
  /** Call it directly after a sync that has compared or rewritten the whole table. Never rejects. */
  checkRepair(installed: NftTable): Promise<void>
}

export function createNftAudit(options: NftAuditOptions, unusedObjects: UnusedObjects): NftAudit {
  const { family, nft, clock, monitor = noCommitMonitor, onFormatting } = options
  const schedule = createReadSchedule(clock, monitor)
  let verifiedEpoch: number | undefined
  /** The audit whose differences await a repair. */
  let lastFinding: { readonly epoch: number | undefined; readonly mayBeFormatting: boolean } | undefined
  /** The formatting differences as they were last seen, by description. */
  let formatting = new Map<string, NftDifference>()
  /** The descriptions of the differences that the last repair left. */
  let unrepaired: ReadonlySet<string> = new Set()

  /** Returns the differences that are not known as formatting, and forgets formatting that is gone. */
  const compare = (listing: string | undefined, installed: NftTable): readonly NftDifference[] => {
    const listed = listing === undefined ? undefined : unusedObjects.omitFrom(parseNftListing(listing), installed)
    const differences = findNftDifferences(listed, installed)
    const isFormatting = (difference: NftDifference) => isSameFormatting(formatting.get(difference.what), difference)
    const others = differences.filter((difference) => !isFormatting(difference))
    formatting = new Map(differences.filter(isFormatting).map((difference) => [difference.what, difference]))
    return others
  }
  return {
    async run(installed) {
      const epoch = monitor.epoch()
      const isVerified = epoch !== undefined && epoch === verifiedEpoch && !unusedObjects.awaitsListing()
      if (lastFinding !== undefined || isVerified || !schedule.isDue()) return undefined
      const startMs = clock.nowMs()
      const listing = await nft.listTable(family).catch(keepIfAbandoned)
      schedule.record(startMs, listing instanceof AbandonedReadError)
      if (listing instanceof AbandonedReadError) return undefined
      const differences = compare(listing, installed)
      if (differences.length > 0) {
        lastFinding = { epoch, mayBeFormatting: differences.some(({ mayBeSpelling }) => mayBeSpelling) }
        return describeDifferences(differences)
      }
      await unusedObjects.deleteAfterRefill(listing ?? '', installed)
      verifiedEpoch = epoch
      return undefined
    },
    async checkRepair(installed) {
      const finding = lastFinding
      lastFinding = undefined
      if (!finding?.mayBeFormatting) return
      // Without a listing nothing is ignored. The next audit reports the differences again, or the failure to list.
      const listing = await nft.listTable(family).catch(() => undefined)
      if (listing === undefined) return
      const remaining = compare(listing, installed).filter(({ mayBeSpelling }) => mayBeSpelling)
      // A foreign commit may have repeated the damage just after the write. If there may have been one, the difference
      // must outlast two repairs.
      const isUndisturbed = finding.epoch !== undefined && finding.epoch === monitor.epoch()
      const confirmed = remaining.filter(({ what }) => isUndisturbed || unrepaired.has(what))
      unrepaired = new Set(remaining.map(({ what }) => what))
      for (const difference of confirmed) formatting.set(difference.what, difference)
      if (confirmed.length > 0) onFormatting?.(describeDifferences(confirmed))
    },
  }
}

/**
 * Formatting changes the listed text only together with the wanted text. If just one of them has changed, another
 * process has edited the object, or has undone a sync. If both have, an edit may have followed the sync, so they must
 * still differ in the same words.
 */
function isSameFormatting(known: NftDifference | undefined, difference: NftDifference): boolean {
  if (known === undefined) return false
  const isListedSame = known.listedText === difference.listedText
  const isWantedSame = known.wantedText === difference.wantedText
  if (isListedSame || isWantedSame) return isListedSame && isWantedSame
  return differingWords(known) === differingWords(difference)
}

/** Returns the words that the listing has more often (`+`) or less often (`-`) than the wanted text. */
function differingWords({ listedText, wantedText }: NftDifference): string {
  const surplus = new Map<string, number>()
  for (const word of listedText.match(/\S+/g) ?? []) surplus.set(word, (surplus.get(word) ?? 0) + 1)
  for (const word of wantedText.match(/\S+/g) ?? []) surplus.set(word, (surplus.get(word) ?? 0) - 1)
  const words = [...surplus].flatMap(([word, count]) => (count === 0 ? [] : `${count > 0 ? '+' : '-'}${word}`))
  return words.sort().join(' ')
}

function describeDifferences(differences: readonly NftDifference[]): string {
  const rest = differences.length - 1
  return `${differences[0]?.what}${rest === 0 ? '' : ` and ${rest} more`}`
}
