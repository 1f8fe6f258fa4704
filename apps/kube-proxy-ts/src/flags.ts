// Parses the command line for main.ts. The flag definitions are in iptables-gen.

import { parseFlags } from '@kubewire/daemon-kit'
import { flagSyntax, flagTable, type ProxyFlags, proxyFlagsOf } from '@kubewire/iptables-gen/config'
import { flagTexts } from './health/flag-texts.ts'

/** The parsed flags. `texts` holds the value of every flag as `/flagz` shows it. */
export interface DaemonFlags extends ProxyFlags {
  readonly texts: ReadonlyMap<string, string>
}

/** Parses the arguments with kube-proxy's flag syntax. */
export function readFlags(argv: readonly string[]): DaemonFlags {
  const parsed = parseFlags(flagTable, argv, flagSyntax)
  const texts = new Map([...flagTexts(flagTable, parsed.values), ['help', String(parsed.isHelp)]])
  return { ...proxyFlagsOf(parsed), texts }
}
