// Creates and reads the kernel's named packet counters with the `nfacct` program. In iptables mode they back two of
// kube-proxy's metrics: packets dropped in conntrack state INVALID, and packets accepted on localhost NodePorts. If the
// program or the kernel support is missing, the rules are generated without counters.

import { runCommand } from '@kubewire/daemon-kit'
import { chainNames, invalidCounter, localhostCounter } from '@kubewire/iptables-gen/internal'
import type { Iptables } from './iptables.ts'
import { throwIfInconclusive } from './throw-if-inconclusive.ts'

/** Access to the kernel's nfacct counters. */
export interface Nfacct {
  /** Creates the counters that the rules refer to. Resolves to false if that is not possible. */
  ensureCounters(): Promise<boolean>
  /**
   * Returns a counter's packet count, or `undefined` if it cannot be read. Concurrent calls share one `nfacct list`.
   */
  readPacketCount(name: string): Promise<number | undefined>
}

/** Creates a client that runs the `nfacct` program. */
export function createNfacct(): Nfacct {
  let listing: Promise<string | undefined> | undefined
  const list = (): Promise<string | undefined> => {
    listing ??= runNfacct(['list']).finally(() => {
      listing = undefined
    })
    return listing
  }
  return {
    async ensureCounters() {
      const existing = await list()
      for (const name of [invalidCounter, localhostCounter]) {
        if (parsePacketCount(existing, name) !== undefined) continue
        const isAdded = (await runNfacct(['add', name])) !== undefined
        if (!isAdded) return false
      }
      return true
    },
    readPacketCount: async (name) => parsePacketCount(await list(), name),
  }
}

/**
 * Reports whether iptables rejects a rule with `-m nfacct` but accepts the same transaction without it. Some kernels
 * support the counters but not the match. The test rule goes into the canary chain, an empty marker chain that no
 * packet reaches.
 */
export async function lacksNfacctMatch(iptables: Pick<Iptables, 'restore'>): Promise<boolean> {
  const isAccepted = async (rules: string): Promise<boolean> => {
    try {
      await iptables.restore([`*filter\n:${chainNames.canary} - [0:0]\n${rules}COMMIT\n`])
      return true
    } catch (error) {
      throwIfInconclusive(error)
      return false
    }
  }
  try {
    const withMatch = await isAccepted(`-A ${chainNames.canary} -m nfacct --nfacct-name ${invalidCounter}\n`)
    // Declaring a chain to iptables-restore flushes it, so this also removes the test rule.
    const withoutMatch = await isAccepted('')
    return withoutMatch && !withMatch
  } catch {
    // `throwIfInconclusive` rethrew a temporary error, such as a held xtables lock, which says nothing about the match.
    return false
  }
}

/**
 * Extracts a packet count from a line such as `{ pkts = 00000000000000000012, bytes = 00000000000000000840 } = NAME;`.
 */
function parsePacketCount(listing: string | undefined, name: string): number | undefined {
  const line = listing?.split('\n').find((candidate) => candidate.endsWith(`} = ${name};`))
  const digits = /pkts = ([0-9]+)/.exec(line ?? '')?.[1]
  return digits === undefined ? undefined : Number(digits)
}

/** Returns the output of `nfacct`, or `undefined` if it fails. */
async function runNfacct(args: readonly string[]): Promise<string | undefined> {
  try {
    const { exitCode, stdout } = await runCommand('nfacct', args, { timeoutMs: 10_000 })
    return exitCode === 0 ? stdout : undefined
  } catch {
    return undefined
  }
}
