// The daemons' flags, from the tables that they parse their command lines with.

import type { FlagDefinition, FlagTable } from '@kubewire/daemon-kit'
import { flagTable as proxyFlags } from '@kubewire/iptables-gen/config'
import { ingressFlags } from '@kubewire/nginx-gen/internal'
import { flagTable as dnsFlags } from '../../apps/coredns-ts/src/flags.ts'
import { page, table } from './registry-pages.ts'

/** The text of `docs/reference/flags.md`. */
export function printFlagsPage(): string {
  const intro = 'Flags marked **ignored** are accepted so that existing manifests work unchanged, but have no effect.'
  return page('Flags', intro, [
    ...section('coredns-ts', '-', dnsFlags),
    ...section('kube-proxy-ts', '--', proxyFlags),
    ...section('ingress-ts', '--', ingressFlags),
  ])
}

function section(daemon: string, dashes: string, flags: FlagTable): readonly string[] {
  const rows = Object.entries(flags)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, flag]) => [`\`${dashes}${name}\``, flag.kind, defaultOf(flag), ...statusAndDescription(flag)])
  return [`## ${daemon}`, '', ...table(['flag', 'type', 'default', 'status', 'description'], rows)]
}

/** How the help text of a flag without effect begins. */
const ignoredPrefix = /^(?:\[Alpha\] )?(?:Accepted and ignored|Accepted|Ignored)[.;:] ?/

function statusAndDescription({ help }: FlagDefinition): readonly [string, string] {
  if (!ignoredPrefix.test(help)) return ['supported', help]
  const reason = help.replace(ignoredPrefix, '')
  return ['**ignored**', reason.charAt(0).toUpperCase() + reason.slice(1)]
}

function defaultOf(flag: FlagDefinition): string {
  if (flag.kind === 'duration') return `${flag.default / 1000}s`
  return flag.kind === 'map'
    ? Object.entries(flag.default)
        .map((pair) => pair.join('='))
        .join()
    : String(flag.default)
}
