// Prints and parses the iptables match `-m nfacct`, with which kube-proxy counts packets for its metrics.

import { quoteArgument } from '../words.ts'
import { defineMatch, type MatchDefinition } from './define.ts'

/** `-m nfacct --nfacct-name NAME`, which increments a named counter and matches every packet. */
export interface NfacctMatch {
  readonly kind: 'nfacct'
  readonly name: string
}

export const nfacctDefinition: MatchDefinition<NfacctMatch> = defineMatch<NfacctMatch>({
  kind: 'nfacct',
  syntax: 'module',
  modules: ['nfacct'],
  valueCountByOption: { '--nfacct-name': 1 },
  // iptables-save 1.8.9 prints two spaces before the name.
  print: (match, { form }) => `--nfacct-name ${form === 'save' ? ' ' : ''}${quoteArgument(match.name)}`,
  parse: ([option]) => (option?.values[0] ? { kind: 'nfacct', name: option.values[0] } : undefined),
  evaluate: () => true,
  describe: (match) => `counted in ${match.name}`,
})
