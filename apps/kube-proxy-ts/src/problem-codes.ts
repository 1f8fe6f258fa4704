// The error codes that this daemon reports in addition to those of the libraries.

/** Maps each code to its description, from which the documentation is generated. */
export const proxyProblemCodes = {
  IPT_RESTORE: 'iptables-restore rejected its input; the installed rules are unchanged.',
  IPT_SAVE: 'iptables-save failed.',
  IPT_COMMAND: 'An iptables command failed.',
  IPT_LOCK: 'Another process holds the xtables lock, or resources ran out.',
  IPT_MISSING: 'iptables is not installed.',
  IPT_UNSUPPORTED: 'The kernel lacks this iptables variant, IP family or table.',
  IPT_NFT: 'nft rejected a transaction; the installed table is unchanged.',
  IPT_NFT_MISSING: 'nft is not installed.',
  IPT_CONNTRACK: 'Conntrack entries could not be listed or deleted.',
} as const
