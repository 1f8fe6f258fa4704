// Runs the `nft` program to load transactions, and to list and delete the proxy's table. The nftables backend and the
// cleanup code use this wrapper, which knows nothing about Services.
//
// Before a listing, any deletion, or `add table` with a body, nft reads every chain of the node, and starts again after
// any commit. So the table itself is found, created and deleted through netlink where that is available.

import type { CommandResult, Log } from '@kubewire/daemon-kit'
import { nftTableComment, nftTableName } from '@kubewire/iptables-gen/internal'
import type { IpFamily } from '@kubewire/kube-model'
import { type CommitMonitor, noCommitMonitor } from './commit-monitor.ts'
import type { NftNetlink } from './nft-netlink.ts'
import { createFallbackRunner, fallbackProgram, NftError } from './nft-runner.ts'
import { canLoadInSession, startNftSession } from './nft-session.ts'
import { throwIfInconclusive } from './throw-if-inconclusive.ts'

/** The nft commands that the proxy uses. `deleteTable` and `listTable` may throw `AbandonedReadError`. */
export interface Nft {
  /**
   * Loads `text` as one transaction once `previousLoad` has resolved. The nft process starts immediately, but its input
   * is held back until then. If `previousLoad` rejects, the returned promise rejects and nothing is loaded.
   */
  load(text: string, previousLoad?: Promise<void>): Promise<void>
  /** Reports whether the proxy's table exists. Also false if nft is not installed or not supported. */
  hasTable(family: IpFamily): Promise<boolean>
  /**
   * Creates the proxy's table with its comment, unless it exists. Without netlink it may give up, so the next
   * transaction must add the table too.
   */
  createTable(family: IpFamily): Promise<void>
  /** Deletes the proxy's table. A missing table is not an error. If the deletion is abandoned, the table has no rules. */
  deleteTable(family: IpFamily): Promise<void>
  /**
   * Returns the output of `nft list table` without counter values (`-s`) and with numeric chain priorities (`-y`), or
   * `undefined` if the table does not exist.
   */
  listTable(family: IpFamily): Promise<string | undefined>
  /** Returns the major, minor and patch version. Throws `IPT_NFT_MISSING` if nft is not installed. */
  version(): Promise<readonly [number, number, number]>
  /** Reports whether nft accepts rules inside `add chain { … }`. Upstream versions up to 1.0.6 silently drop them. */
  supportsInlineRules(family: IpFamily): Promise<boolean>
}

interface NftOptions {
  readonly usesSession?: boolean
  readonly monitor?: CommitMonitor
  readonly netlink?: NftNetlink | undefined
}

/** A table without its comment works as well, so a sync waits only this long for nft to create one with it. */
const commentLimitMs = 2000

/**
 * Creates a wrapper that runs one command at a time. With `usesSession`, small transactions that change only sets and
 * maps go to a "session", a long-lived `nft --interactive` process.
 */
export function createNft(
  log?: Log,
  { usesSession = false, monitor = noCommitMonitor, netlink }: NftOptions = {},
): Nft {
  let loadInSession = usesSession ? startNftSession('nft') : undefined
  // If `nft` crashes, the runner switches to a newer nft, and the session must switch too.
  const runNft = createFallbackRunner((crashMessage) => {
    log?.warn(`${crashMessage}; using ${fallbackProgram} from now on`)
    if (loadInSession !== undefined) loadInSession = startNftSession(fallbackProgram)
  })
  const loadAfter = async (text: string, inputAfter: Promise<unknown>): Promise<void> => {
    if (loadInSession !== undefined && canLoadInSession(text)) {
      await inputAfter
      // The long-lived process resolves to false if it did not load the transaction. `nft -f` then tries it and reports
      // any error.
      if (await loadInSession(text)) return
    }
    const { exitCode, stderr } = await runNft(['-f', '-'], { input: text, inputAfter })
    if (exitCode !== 0) throw exitError('nft -f', exitCode, stderr, 2000)
  }
  // Resolves when all queued commands have finished, and never rejects. Every command waits for it, and then becomes
  // part of it. `enqueue` waits before it starts nft, whereas `load` only holds back the input.
  let queueTail: Promise<unknown> = Promise.resolve()
  const enqueue = (start: () => Promise<CommandResult>): Promise<CommandResult> => {
    const next = queueTail.then(start)
    queueTail = next.catch(() => undefined)
    return next
  }
  const runQueued = (args: readonly string[], input = ''): Promise<CommandResult> =>
    enqueue(() => runNft(args, { input }))
  const runAbandonable = (args: readonly string[]): Promise<CommandResult> =>
    enqueue(() => monitor.read(`nft ${args.join(' ')}`, (signal) => runNft(args, { signal })))
  const tableArgs = (family: IpFamily): readonly string[] => ['table', family === 4 ? 'ip' : 'ip6', nftTableName]
  /** Resolves to `undefined` if nft fails for another reason than a missing table. */
  const findTable = async (family: IpFamily): Promise<boolean | undefined> => {
    if (netlink !== undefined) return netlink.hasTable(family, nftTableName)
    // For this dry run, nft reads only the names of the tables.
    const [, ...table] = tableArgs(family)
    const result = await runQueued(['-c', 'add', 'chain', ...table, 'probe']).catch(throwIfInconclusive)
    if (result?.exitCode === 0) return true
    return result !== undefined && isTableMissing(result.stderr) ? false : undefined
  }
  return {
    load(text, previousLoad) {
      const next = monitor.write(
        () => loadAfter(text, Promise.all([queueTail, previousLoad])),
        () => 1,
      )
      // Wait for both, because `previousLoad` may reject while an earlier command is still running.
      queueTail = Promise.allSettled([queueTail, next]).then(() => undefined)
      return next
    },
    hasTable: async (family) => (await findTable(family)) === true,
    async createTable(family) {
      if (netlink !== undefined) return netlink.createTable(family, nftTableName, nftTableComment)
      const args = ['add', ...tableArgs(family), `{ comment "${nftTableComment}"; }`]
      // The next transaction reports any failure that matters.
      await enqueue(() => runNft(args, { signal: AbortSignal.timeout(commentLimitMs) })).catch(() => {})
    },
    async deleteTable(family) {
      if (netlink !== undefined) return netlink.deleteTable(family, nftTableName)
      // A flush reads nothing, so it makes the rules inactive even if the deletion is abandoned.
      const flushed = await runQueued(['flush', ...tableArgs(family)])
      const { exitCode, stderr } =
        flushed.exitCode === 0 ? await runAbandonable(['delete', ...tableArgs(family)]) : flushed
      if (exitCode !== 0 && !isTableMissing(stderr)) throw exitError('nft delete table', exitCode, stderr)
    },
    async listTable(family) {
      if ((await findTable(family)) === false) return undefined
      const { exitCode, stdout, stderr } = await runAbandonable(['-s', '-y', 'list', ...tableArgs(family)])
      if (exitCode === 0) return stdout
      if (isTableMissing(stderr)) return undefined
      throw exitError('nft list table', exitCode, stderr)
    },
    async version() {
      const { stdout } = await runQueued(['--version'])
      const [, major = '0', minor = '0', patch = '0'] = /v([0-9]+)\.([0-9]+)(?:\.([0-9]+))?/.exec(stdout) ?? []
      return [Number(major), Number(minor), Number(patch)]
    },
    async supportsInlineRules(family) {
      // Dry-run a chain with a jump to a missing chain. An nft that processes the rule rejects this, and one that drops
      // the rule accepts it.
      const table = `${family === 4 ? 'ip' : 'ip6'} ${nftTableName}-probe`
      const probe = `add table ${table}\nadd chain ${table} probe { jump missing; }\n`
      const isAccepted = async (text: string) => (await runQueued(['-c', '-f', '-'], text)).exitCode === 0
      if (await isAccepted(probe)) return false
      // Make sure that the jump was the reason for the failure.
      return isAccepted(probe.replace('jump missing', 'accept'))
    },
  }
}

function exitError(command: string, exitCode: number | undefined, stderr: string, maxLength = 500): NftError {
  const output = stderr.trim().slice(0, maxLength)
  return new NftError('IPT_NFT', `${command} exited with status ${exitCode}: ${output}`, exitCode)
}

function isTableMissing(stderr: string): boolean {
  return /No such file or directory|does not exist/i.test(stderr)
}
