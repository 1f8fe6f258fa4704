// Parses the command line for main.ts. The flag definitions are in iptables-gen.

import { parseFlags } from '@kubewire/daemon-kit'
import { flagSyntax, flagTable, type ProxyFlags, proxyFlagsOf } from '@kubewire/iptables-gen/config'
import { printFlagValues } from './health/flag-texts.ts'

/** The parsed flags. `flagzValues` holds the value of every flag as `/flagz` shows it. */
export interface DaemonFlags extends ProxyFlags {
  readonly flagzValues: ReadonlyMap<string, string>
}

/** Parses the arguments with kube-proxy's flag syntax. */
export function readFlags(argv: readonly string[]): DaemonFlags {
  const parsed = parseFlags(flagTable, argv, flagSyntax)
  const flagzValues = new Map([...printFlagValues(flagTable, parsed.values), ['help', String(parsed.isHelp)]])
  return { ...proxyFlagsOf(parsed), flagzValues }
}
