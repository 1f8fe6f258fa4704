// Formats the daemons' `--help` text like that of the Go programs they replace: in the layout of Go's `flag` package
// for CoreDNS, and in that of the `pflag` library for kube-proxy and ingress-nginx.

import { printGoDuration } from '@kubewire/kube-model'
import type { FlagDefinition, FlagOptions, FlagTable } from '@kubewire/kube-model/internal'

/** Returns the usage text for a table of flags, sorted by name and without hidden flags. */
export function printFlags(table: FlagTable, options: FlagOptions = {}): string {
  const flags = Object.entries(table)
    .filter(([, flag]) => flag.isHidden !== true)
    .sort(([a], [b]) => (a < b ? -1 : 1))
  if (options.dialect === 'pflag') return printPflags(flags)
  return flags.map(([name, flag]) => `  -${name}${typeName(flag)}\n    \t${flag.help}${defaultNote(flag)}\n`).join('')
}

/** Returns one line for each flag, with the help texts aligned three spaces after the longest label. */
function printPflags(flags: readonly (readonly [string, FlagDefinition])[]): string {
  const labels = flags.map(([name, flag]) => {
    const short = flag.shorthand === undefined ? '      ' : `  -${flag.shorthand}, `
    return `${short}--${name}${typeName(flag)}`
  })
  const width = Math.max(0, ...labels.map((label) => label.length)) + 3
  return flags.map(([, flag], i) => `${labels[i]?.padEnd(width)}${flag.help}${defaultNote(flag)}\n`).join('')
}

/** Returns the type that follows the flag's name, as in `--port int`, with a leading space. A boolean flag has none. */
function typeName(flag: FlagDefinition): string {
  const names = { bool: '', list: ' strings', array: ' stringArray', map: ' mapStringString' } as const
  return flag.kind in names ? names[flag.kind as keyof typeof names] : ` ${flag.kind}`
}

/** Returns the ` (default x)` suffix. It is omitted for a map and, as in Go, for an empty, zero or false default. */
function defaultNote(flag: FlagDefinition): string {
  const { kind } = flag
  if (kind === 'string') return flag.default === '' ? '' : ` (default ${JSON.stringify(flag.default)})`
  if (kind === 'duration') return flag.default === 0 ? '' : ` (default ${printGoDuration(flag.default)})`
  if (kind === 'list' || kind === 'array')
    return flag.default.length === 0 ? '' : ` (default [${flag.default.join(',')}])`
  if (kind === 'map') return ''
  return flag.default === false || flag.default === 0 ? '' : ` (default ${flag.default})`
}
