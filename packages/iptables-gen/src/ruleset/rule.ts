// The data model of an iptables rule: matches and a target. The files in text/ print and parse it.

import type { ObjectRef } from '@kubewire/kube-model'
import type { Match } from '../match/registry.ts'
import type { Target } from '../target/registry.ts'

/** An iptables rule. Without a target, it only counts packets. */
export interface Rule {
  /** The address, interface and protocol matches come first, followed by the `-m` modules in evaluation order. */
  readonly matches: readonly Match[]
  readonly target?: Target
  /** The object that the rule was generated for. It appears in traces, but not in printed rules. */
  readonly origin?: ObjectRef
}

/** Builds a rule. `undefined` entries in `matches` are dropped, so that optional matches can be written inline. */
export function rule(matches: readonly (Match | undefined)[], target?: Target, origin?: ObjectRef): Rule {
  const present = matches.includes(undefined)
    ? matches.filter((match) => match !== undefined)
    : (matches as readonly Match[])
  if (target === undefined) return origin === undefined ? { matches: present } : { matches: present, origin }
  return origin === undefined ? { matches: present, target } : { matches: present, target, origin }
}
