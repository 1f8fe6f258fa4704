// Prints, parses and simulates the iptables match `-m recent`, which keeps lists of recently seen source addresses.
// kube-proxy uses it for session affinity.

import { quoteArgument } from '../words.ts'
import { defineMatch, type MatchDefinition } from './define.ts'

/** `-m recent --name NAME (--set | --rcheck --seconds N [--reap])`. */
export interface RecentMatch {
  readonly kind: 'recent'
  readonly name: string
  readonly action: 'set' | 'rcheck'
  readonly seconds?: number
  /** Whether `--reap` is set, which removes entries older than `seconds` from the list. */
  readonly reaps?: boolean
}

/** The mask that selects the whole address, by IP family. iptables-save prints it even though it is the default. */
const fullMaskByFamily: { readonly [family: number]: string } = {
  4: '255.255.255.255',
  6: 'ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff',
}

/**
 * The `recent` match, in the forms that kube-proxy writes, which track the full source address. `parse` returns
 * `undefined` for a negated option, a partial mask, or anything but exactly one of `--set` and `--rcheck`. The rule
 * parser keeps such forms as opaque matches.
 */
export const recentDefinition: MatchDefinition<RecentMatch> = defineMatch<RecentMatch>({
  kind: 'recent',
  syntax: 'module',
  modules: ['recent'],
  valueCountByOption: {
    '--name': 1,
    '--set': 0,
    '--rcheck': 0,
    '--seconds': 1,
    '--reap': 0,
    '--mask': 1,
    '--rsource': 0,
  },
  print: ({ name, action, seconds, reaps }, { form, family }) => {
    const check = `--${action}${seconds === undefined ? '' : ` --seconds ${seconds}`}${reaps ? ' --reap' : ''}`
    // The `restore` form is what kube-proxy passes to iptables-restore. The other form is what iptables-save prints.
    if (form === 'restore') return `--name ${quoteArgument(name)} ${check}`
    return `${check} --name ${quoteArgument(name)} --mask ${fullMaskByFamily[family] ?? ''} --rsource`
  },
  parse: (options) => {
    const value = (name: string): string | undefined => options.find((option) => option.name === name)?.values[0]
    const has = (name: string): boolean => options.some((option) => option.name === name)
    const mask = value('--mask')
    const hasFullMask = mask === undefined || Object.values(fullMaskByFamily).includes(mask)
    const hasOneAction = has('--set') !== has('--rcheck')
    if (options.some((option) => option.negated)) return undefined
    if (!hasFullMask || !hasOneAction) return undefined
    const seconds = value('--seconds')
    return {
      kind: 'recent',
      // Without `--name`, iptables uses the list named DEFAULT.
      name: value('--name') ?? 'DEFAULT',
      action: has('--set') ? 'set' : 'rcheck',
      ...(seconds === undefined ? {} : { seconds: Number(seconds) }),
      ...(has('--reap') ? { reaps: true } : {}),
    }
  },
  // `--set` always matches. `--rcheck` matches if the list is in `recentLists`, the lists on the simulated host that
  // contain the packet's source. The age of entries (`--seconds`) is not simulated.
  evaluate: (match, packet) => match.action === 'set' || packet.machine.recentLists?.has(match.name) === true,
  describe: (match) =>
    match.action === 'set'
      ? `remembers the source in ${match.name}`
      : `source seen in ${match.name} during the last ${match.seconds ?? 0} s`,
})
