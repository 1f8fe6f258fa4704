// Prints, parses and simulates the iptables target REJECT, which kube-proxy uses for Services without endpoints.

import { quoteArgument } from '../words.ts'
import { defineTarget, type TargetDefinition } from './define.ts'

/** `-j REJECT [--reject-with TYPE]`. */
export interface RejectTarget {
  readonly kind: 'reject'
  /** The response type, such as `tcp-reset`. The default is ICMP port unreachable. */
  readonly with?: string
}

/** The default response type, by IP family. */
const portUnreachable: { readonly [family: number]: string } = {
  4: 'icmp-port-unreachable',
  6: 'icmp6-port-unreachable',
}

export const rejectTarget: TargetDefinition<RejectTarget> = defineTarget<RejectTarget>({
  kind: 'reject',
  names: ['REJECT'],
  valueCountByOption: { '--reject-with': 1 },
  print: (target, { form, family }) => {
    // iptables-save (the `save` form) prints the default type, whereas kube-proxy's input to iptables-restore omits it.
    const rejectType = target.with ?? (form === 'save' ? portUnreachable[family] : undefined)
    return rejectType === undefined ? 'REJECT' : `REJECT --reject-with ${quoteArgument(rejectType)}`
  },
  parse: ([option]) => {
    const rejectType = option?.values[0]
    return rejectType === undefined ? { kind: 'reject' } : { kind: 'reject', with: rejectType }
  },
  simulate: (target, packet) => ({ kind: 'reject', rejectType: target.with ?? portUnreachable[packet.family] ?? '' }),
  describe: (target) => (target.with === undefined ? 'is rejected' : `is rejected with ${target.with}`),
})
