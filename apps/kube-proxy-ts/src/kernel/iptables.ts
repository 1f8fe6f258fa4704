// Runs `iptables`, `iptables-save` and `iptables-restore` for one IP family. The iptables backend, the check for
// flushed tables (canary.ts) and the cleanup code all use this wrapper, which knows nothing about Services. A
// wrapper runs its commands one at a time, except `iptables-save`. They wait up to five seconds for the xtables lock.
//
// A "native nft rule" is one that another program added with `nft` to a chain of iptables-nft, and that iptables cannot
// parse. Most iptables commands fail on such a chain, so several methods handle that case separately.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type CommandOptions, type CommandResult, runCommand } from '@kubewire/daemon-kit'
import type { IpFamily } from '@kubewire/kube-model'
import { createCommandQueue } from './command-queue.ts'
import { type CommitMonitor, noCommitMonitor } from './commit-monitor.ts'
import {
  commandError,
  exitStatus,
  failedOnNativeRule,
  isIncompatible,
  isLocked,
  isUnsupported,
  restoreError,
  withIptablesErrors,
} from './iptables-errors.ts'
import { createPersistentProcess } from './persistent-process.ts'

/** The kernel interface that a set of iptables programs uses. */
export type IptablesVariant = 'nft' | 'legacy'

/** The version and variant that `iptables --version` reports. */
export interface IptablesVersion {
  readonly version: string
  readonly variant: IptablesVariant
}

/** Returned by `listChain` for a chain that contains native nft rules, which iptables cannot print. */
export const unprintableChain: unique symbol = Symbol('unprintable')

/** The iptables commands of one IP family. `save`, `hasChain` and `listChain` may throw `AbandonedReadError`. */
export interface Iptables {
  readonly family: IpFamily
  /** Runs `iptables --version`. Throws `IPT_MISSING` if iptables is not installed. */
  version(): Promise<IptablesVersion>
  /** Rejects with the reason if the kernel has no nat table for this family. */
  assertUsable(): Promise<void>
  /**
   * Returns the output of `iptables-save -t TABLE`. Throws `IPT_UNSUPPORTED` if the kernel lacks the variant, family or
   * table.
   */
  save(table: string): Promise<string>
  /**
   * Runs `iptables-restore --noflush --counters`. The input is taken from `chunks` as the pipe has room for it. After a
   * failure, `chunks` is iterated again to quote the rejected line.
   */
  restore(chunks: Iterable<string>): Promise<void>
  /**
   * Like `restore`, but reuses a long-lived iptables-restore process. Only safe with iptables-nft 1.8.9 or later, which
   * holds no lock and drops its cache after every COMMIT. The first call tests whether the process acknowledges input
   * promptly. If it does not, every call falls back to `restore`.
   */
  restoreInLongLivedProcess(text: string): Promise<void>
  /** Creates a chain with `-N`. Resolves to true if it was created, and false if it already existed. */
  ensureChain(table: string, chain: string): Promise<boolean>
  /**
   * Reports whether a chain exists, using `-S CHAIN`. Throws on exit status 4 (lock or resource error), which is
   * inconclusive.
   */
  hasChain(table: string, chain: string): Promise<boolean>
  /**
   * Returns the output of `-S CHAIN`, `unprintableChain` if the chain has native nft rules, or `undefined` if it does
   * not exist. Throws on any other failure.
   */
  listChain(table: string, chain: string): Promise<string | typeof unprintableChain | undefined>
  /** Reports whether a rule exists, using `-C`. If native nft rules make that fail, only the `-j` target is matched. */
  hasRule(table: string, chain: string, ruleArgs: readonly string[]): Promise<boolean>
  /** Deletes a rule with `-D`, with the same fallback as `hasRule`. A missing rule or chain is not an error. */
  deleteRule(table: string, chain: string, ruleArgs: readonly string[]): Promise<void>
}

const commandTimeoutMs = 5 * 60_000
const maxOutputBytes = 512 * 1024 * 1024
const lockArgs = ['-w', '5']
const restoreArgs = [...lockArgs, '--noflush', '--counters', '--verbose']
// With --verbose, iptables-restore echoes a comment line when it reaches it, which shows that the preceding COMMIT has
// taken effect. Waiting for the process to exit would take longer, because iptables-nft then waits for the kernel to
// free the deleted rules.
const doneLine = '# installed'
// `restoreInLongLivedProcess` tests once whether this build of iptables-restore echoes `doneLine` before it exits, and
// waits this long for the echo.
const echoTimeoutMs = 2000

/**
 * Creates a wrapper for `iptables` or `ip6tables`. With `variant` it runs the programs of that variant, such as
 * `iptables-nft`, and otherwise the default ones in the PATH. `nftMonitor` applies once the variant is known to be nft.
 */
export function createIptables(
  family: IpFamily,
  variant?: IptablesVariant,
  nftMonitor: CommitMonitor = noCommitMonitor,
): Iptables {
  let monitor = variant === 'nft' ? nftMonitor : noCommitMonitor
  const name = programName(family, variant)
  const { enqueue, pendingCommands } = createCommandQueue()
  const runQueued: typeof runNow = (program, args, extraOptions) => enqueue(() => runNow(program, args, extraOptions))
  const runListing = (program: string, args: readonly string[]): Promise<CommandResult> =>
    monitor.read(`${program} ${args.join(' ')}`, (signal) => runNow(program, args, { signal }))
  const persistentRestore = createPersistentProcess(`${name}-restore`, restoreArgs, {
    doneLine,
    timeoutMs: commandTimeoutMs,
  })
  let canReuseProcess: Promise<boolean> | undefined
  const restore = async (chunks: Iterable<string>): Promise<void> => {
    const result = await runQueued(`${name}-restore`, restoreArgs, {
      input: followedBy(chunks, `${doneLine}\n`),
      doneLine,
    })
    // `isDone` means that `doneLine` was echoed.
    if (result.isDone !== true && result.exitCode !== 0) throw restoreError(`${name}-restore`, result, chunks)
  }
  const restoreInLongLivedProcess = async (text: string): Promise<void> => {
    canReuseProcess ??= enqueue(() => persistentRestore.printsDoneLine(echoTimeoutMs))
    if (!(await canReuseProcess)) return restore([text])
    const result = await enqueue(() => withIptablesErrors(persistentRestore.feed(text)))
    // The process should keep waiting for input, so an exit is a failure whatever its status.
    if (result.isDone !== true) throw restoreError(`${name}-restore`, result, [text], result.linesBefore)
  }
  // Runs `iptables`. Throws if the result is inconclusive (exit status 4, or SIGKILL), and leaves other statuses to the
  // caller.
  const runIptables = async (args: readonly string[], run = runNow): Promise<CommandResult> => {
    const result = await enqueue(() => run(name, [...lockArgs, ...args]))
    if (result.exitCode === exitStatus.resourceProblem)
      throw commandError(isLocked(result) ? 'IPT_LOCK' : 'IPT_COMMAND', `${name} ${args.join(' ')}`, result)
    if (result.signal === 'SIGKILL') throw commandError('IPT_COMMAND', `${name} ${args.join(' ')}`, result)
    return result
  }
  // Runs `nft -a COMMAND FAMILY TABLE OPERANDS`, where `-a` prints the handle of each rule. `iptables -C` and `-D` fail
  // at the first native nft rule in a chain, so `hasRule` and `deleteRule` then use nft instead.
  const runNft = async (command: readonly string[], table: string, operands: readonly string[]): Promise<string> => {
    const args = ['-a', ...command, family === 4 ? 'ip' : 'ip6', table, ...operands]
    const result = await runQueued('nft', args)
    if (result.exitCode !== 0) throw commandError('IPT_COMMAND', `nft ${args.join(' ')}`, result)
    return result.stdout
  }
  // Returns the nft handle of the rule that jumps to the same chain as `ruleArgs`, which ends with `-j CHAIN`.
  const findJumpHandle = async (
    table: string,
    chain: string,
    ruleArgs: readonly string[],
  ): Promise<string | undefined> => {
    const listing = await runNft(['list', 'chain'], table, [chain])
    for (const [, target, handle] of listing.matchAll(/ jump (\S+) .*# handle (\d+)$/gm))
      if (target === ruleArgs.at(-1)) return handle
    return undefined
  }
  return {
    family,
    async version() {
      const result = await runQueued(name, ['--version'])
      if (result.signal !== undefined) throw commandError('IPT_COMMAND', `${name} --version`, result)
      const { stdout } = result
      const version = /v([0-9]+(?:\.[0-9]+)+)/.exec(stdout)?.[1] ?? '0'
      const isNft = stdout.includes('nf_tables')
      if (isNft) monitor = nftMonitor
      return { version, variant: isNft ? 'nft' : 'legacy' }
    },
    async assertUsable() {
      const result = await runIptables(['-t', 'nat', '-S', 'POSTROUTING'])
      // "Incompatible" means that the table exists and contains native nft rules.
      if (result.exitCode !== 0 && !isIncompatible(result))
        throw commandError('IPT_COMMAND', `${name} -t nat -S POSTROUTING`, result)
    },
    async save(table) {
      // A save must see the writes that were queued before it. It takes no lock, so several tables can be read
      // concurrently.
      const pending = pendingCommands()
      if (pending !== undefined) await pending
      const result = await runListing(`${name}-save`, ['-t', table])
      if (result.exitCode === 0) return result.stdout
      throw commandError(isUnsupported(result) ? 'IPT_UNSUPPORTED' : 'IPT_SAVE', `${name}-save -t ${table}`, result)
    },
    restore: (chunks) =>
      monitor.write(
        () => restore(chunks),
        () => countCommits(chunks),
      ),
    restoreInLongLivedProcess: (text) =>
      monitor.write(
        () => restoreInLongLivedProcess(text),
        () => countCommits([text]),
      ),
    async ensureChain(table, chain) {
      const result = await monitor.write(
        () => runIptables(['-t', table, '-N', chain]),
        ({ exitCode }) => (exitCode === 0 ? 1 : 0),
      )
      if (result.exitCode === 0) return true
      if (result.exitCode === exitStatus.otherProblem) return false
      throw commandError('IPT_COMMAND', `${name} -N ${chain}`, result)
    },
    async hasChain(table, chain) {
      return (await runIptables(['-t', table, '-S', chain], runListing)).exitCode === 0
    },
    async listChain(table, chain) {
      const result = await runIptables(['-t', table, '-S', chain], runListing)
      if (result.exitCode === 0) return result.stdout
      if (failedOnNativeRule(result)) return unprintableChain
      if (result.exitCode === exitStatus.otherProblem) {
        const exists = isIncompatible(result) && isBuiltIn(chain)
        return exists ? unprintableChain : undefined
      }
      throw commandError('IPT_COMMAND', `${name} -S ${chain}`, result)
    },
    async hasRule(table, chain, ruleArgs) {
      const result = await runIptables(['-t', table, '-C', chain, ...ruleArgs])
      if (result.exitCode === 0) return true
      if (result.exitCode === exitStatus.otherProblem) return false
      if (failedOnNativeRule(result)) return (await findJumpHandle(table, chain, ruleArgs)) !== undefined
      // The rule cannot exist, because the chain that it jumps to is missing.
      if (result.exitCode === exitStatus.parameterProblem && /does not exist|Couldn't load target/.test(result.stderr))
        return false
      throw commandError('IPT_COMMAND', `${name} -C ${chain}`, result)
    },
    async deleteRule(table, chain, ruleArgs) {
      const result = await runIptables(['-t', table, '-D', chain, ...ruleArgs])
      if (failedOnNativeRule(result)) {
        const handle = await findJumpHandle(table, chain, ruleArgs)
        if (handle !== undefined) await runNft(['delete', 'rule'], table, [chain, 'handle', handle])
        return
      }
      const isAlreadyGone =
        result.exitCode === exitStatus.otherProblem || result.exitCode === exitStatus.parameterProblem
      if (result.exitCode !== 0 && !isAlreadyGone) throw commandError('IPT_COMMAND', `${name} -D ${chain}`, result)
    },
  }
}

/** Reports whether the PATH has the program of a variant, such as `ip6tables-nft`, without starting it. */
export function isVariantInstalled(family: IpFamily, variant: IptablesVariant): boolean {
  const directories = (process.env['PATH'] ?? '').split(':')
  return directories.some((directory) => existsSync(join(directory, programName(family, variant))))
}

function programName(family: IpFamily, variant: IptablesVariant | undefined): string {
  const baseName = family === 4 ? 'iptables' : 'ip6tables'
  return variant === undefined ? baseName : `${baseName}-${variant}`
}

// iptables 1.8.9 also reports a missing chain as incompatible, so that message proves existence only for a built-in
// chain.
function isBuiltIn(chain: string): boolean {
  return /^(?:PREROUTING|INPUT|FORWARD|OUTPUT|POSTROUTING)$/.test(chain)
}

function countCommits(chunks: Iterable<string>): number {
  return [...chunks].reduce((sum, chunk) => sum + (chunk.match(/^COMMIT$/gm)?.length ?? 0), 0)
}

function* followedBy(chunks: Iterable<string>, end: string): Generator<string> {
  yield* chunks
  yield end
}

/** Runs a program at once, without waiting for the queued commands. */
function runNow(program: string, args: readonly string[], extraOptions: CommandOptions = {}): Promise<CommandResult> {
  return withIptablesErrors(runCommand(program, args, { timeoutMs: commandTimeoutMs, maxOutputBytes, ...extraOptions }))
}
