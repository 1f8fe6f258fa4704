// Rules through nftables: transactions with what differs from the table that was loaded last. A full sync compares with
// the kernel's own listing; when the kernel refused what came of that, the table is replaced as a whole.

import type { Clock } from '@kubewire/daemon-kit'
import {
  auditNftListing,
  type BuiltNftTable,
  createNftTableBuilder,
  diffFromNothing,
  diffNftListing,
  diffNftTables,
  type NftChanges,
  type NftFault,
  type NftLayout,
  type NftPlanOptions,
  type NftStep,
  type NftTableBuilder,
  nftTableName,
  parseNftListing,
  planNft,
  printNftRemoval,
} from '@kubewire/iptables-gen'
import type { Cidr, IpFamily } from '@kubewire/kube-model'
import type { Nft } from './nft.ts'
import type { RuleBackend } from './rule-backend.ts'

/** What the back end works with. */
export interface NftBackendOptions {
  readonly family: IpFamily
  readonly nft: Pick<Nft, 'load' | 'listTable'>
  readonly layout?: NftLayout
  readonly takesRulesInChains: boolean
  /** The kernel deletes a chain in the transaction that takes the last way to it away (6.2 and later). */
  readonly deletesChainsAtOnce: boolean
  /** Ranges of Service addresses in this family, as they are now. */
  readonly serviceCidrs: () => readonly Cidr[]
  readonly clock: Pick<Clock, 'nowMs'>
  /** Gets the listing of the table before the first sync: the rules of an earlier run. */
  readonly onFirstListing?: (listing: string) => void
}

// The listing costs as much as everything in the table: the audit takes about a hundredth of the time.
const auditShare = 100
// kube-proxy waits as long before it deletes a chain that it has emptied.
const removalDelayMs = 1000

/** Starts with nothing known about the kernel. */
export function createNftBackend(options: NftBackendOptions): RuleBackend {
  const { family, nft, clock, deletesChainsAtOnce, layout = 'kube-proxy' } = options
  const builder = createNftTableBuilder()
  const state: State = {
    hasFailed: false,
    emptied: new Map(),
    nextAuditMs: 0,
    lastFaults: new Set(),
    spellings: new Set(),
  }
  let listing: Promise<string | undefined> | undefined
  let onListed = options.onFirstListing
  return {
    prepare(isFull) {
      listing = (isFull || state.installed === undefined) && !state.hasFailed ? nft.listTable(family) : undefined
      listing?.catch(() => {})
    },
    async apply(built, generatorOptions, isFull) {
      const wanted = builder.build(built, { ...generatorOptions, layout, serviceCidrs: options.serviceCidrs() })
      const before = isFull ? undefined : state.installed
      const started = listing
      let counterRemoval = ''
      const list = async (): Promise<string | undefined> => {
        const text = await (started ?? nft.listTable(family))
        counterRemoval = printCounterRemoval(text ?? '', family)
        onListed?.(text ?? '')
        onListed = undefined
        return text
      }
      listing = undefined
      state.installed = undefined
      try {
        const changes =
          before === undefined ? await changesOnKernel(wanted, state, list) : changesBetween(before, wanted)
        const plan: NftPlanOptions = {
          family,
          takesRulesInChains: options.takesRulesInChains,
          keepsChains: !deletesChainsAtOnce,
          replaces: changes === undefined,
        }
        await loadSteps(planNft(changes ?? diffFromNothing(wanted), plan), nft, builder)
        if (!deletesChainsAtOnce) await removeEmptied(changes?.removedChains ?? [], wanted, state, options)
      } catch (error) {
        state.hasFailed = true
        throw error
      }
      state.hasFailed = false
      state.installed = wanted
      // A counter that stays does no harm, and the next full sync tries again.
      if (counterRemoval !== '') await nft.load(counterRemoval).catch(() => {})
      return undefined
    },
    async audit() {
      const audited = state.installed
      const startMs = clock.nowMs()
      if (audited === undefined || startMs < state.nextAuditMs) return undefined
      const text = await nft.listTable(family)
      state.nextAuditMs = startMs + (clock.nowMs() - startMs) * auditShare
      // A sync came in between: what was read may be of before or after.
      if (state.installed !== audited) return undefined
      const listed = text === undefined ? undefined : withoutEmptied(text, state)
      return judge(auditNftListing(listed, audited), state)
    },
  }
}

/** kube-proxy's rules for NodePorts on loopback count in named counters, which outlive those rules. */
function printCounterRemoval(listing: string, family: IpFamily): string {
  const table = `${family === 4 ? 'ip' : 'ip6'} ${nftTableName}`
  const counters = [...listing.matchAll(/^\tcounter (localhost-nodeport-[\w-]+) \{$/gm)]
  return counters.map(([, name]) => `delete counter ${table} ${name}\n`).join('')
}

/** What has to be repaired; throws once about what a repair does not change. */
function judge(faults: readonly NftFault[], state: State): string | undefined {
  const found = faults.filter(({ what }) => !state.spellings.has(what))
  const asBefore = found.filter(({ what, mayBeSpelling }) => mayBeSpelling && state.lastFaults.has(what))
  state.lastFaults = new Set(found.map(({ what }) => what))
  for (const { what } of asBefore) state.spellings.add(what)
  if (asBefore.length === found.length && asBefore[0] !== undefined)
    throw new Error(
      `the table still differs after a resync (${tellFaults(asBefore)}): this version of nft probably prints it differently, so the difference is ignored from now on`,
    )
  const rest = found.filter((fault) => !asBefore.includes(fault))
  return rest.length === 0 ? undefined : tellFaults(rest)
}

function tellFaults(faults: readonly NftFault[]): string {
  const rest = faults.length - 1
  return `${faults[0]?.what}${rest === 0 ? '' : ` and ${rest} more`}`
}

interface State {
  installed?: BuiltNftTable | undefined
  /** The kernel refused the last plan. */
  hasFailed: boolean
  /** Chains to delete, and when they were emptied; none on kernels that delete at once. */
  emptied: Map<string, number>
  nextAuditMs: number
  /** What the last audit found; what is read otherwise again after the repair is a matter of how this nft lists. */
  lastFaults: ReadonlySet<string>
  readonly spellings: Set<string>
}

function changesBetween(before: BuiltNftTable, wanted: BuiltNftTable): NftChanges {
  return wanted.changesSince(before) ?? diffNftTables(before, wanted)
}

/** `undefined`: the table has to be replaced. */
async function changesOnKernel(
  wanted: BuiltNftTable,
  { hasFailed }: State,
  list: () => Promise<string | undefined>,
): Promise<NftChanges | undefined> {
  if (hasFailed) return undefined
  const text = await list()
  return text === undefined ? diffFromNothing(wanted) : diffNftListing(parseNftListing(text), wanted)
}

// The text of a step, its program, and what the next sync needs, are made while the kernel works on the one before.
async function loadSteps(
  steps: readonly NftStep[],
  nft: Pick<Nft, 'load'>,
  builder: Pick<NftTableBuilder, 'prepare'>,
): Promise<void> {
  let before: Promise<void> = Promise.resolve()
  for (const step of steps) {
    const next = nft.load(step.text(), before)
    next.catch(() => {})
    await before
    before = next
  }
  builder.prepare()
  await before
}

async function removeEmptied(
  gone: readonly string[],
  wanted: BuiltNftTable,
  { emptied }: State,
  { nft, family, clock }: NftBackendOptions,
): Promise<void> {
  const nowMs = clock.nowMs()
  const due = [...emptied].filter(([, atMs]) => nowMs - atMs >= removalDelayMs).map(([name]) => name)
  for (const name of due) emptied.delete(name)
  for (const name of gone) emptied.set(name, nowMs)
  const unwanted = due.filter((name) => !wanted.chains.has(name))
  if (unwanted.length > 0) await nft.load(printNftRemoval(unwanted, family))
}

function withoutEmptied(text: string, { emptied }: State) {
  const listed = parseNftListing(text)
  return { ...listed, chains: Object.fromEntries(Object.entries(listed.chains).filter(([name]) => !emptied.has(name))) }
}
