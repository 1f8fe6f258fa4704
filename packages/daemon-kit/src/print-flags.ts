// Prints the daemons' `--help` text in the layout of Go's `flag` or `pflag` package.

import { printGoDuration } from '@kubewire/kube-model'
import type { FlagDefinition, FlagOptions, FlagTable } from './go-flags.ts'

/** Returns the usage text for a table of flags, sorted by name and without hidden flags. */
export function printFlags(table: FlagTable, options: FlagOptions = {}): string {
  const flags = Object.entries(table)
    .filter(([, flag]) => flag.isHidden !== true)
    .sort(([a], [b]) => (a < b ? -1 : 1))
  if (options.dialect === 'pflag') return printPflags(flags)
  return flags.map(([name, flag]) => `  -${name}${typeName(flag)}\n    \t${flag.help}${defaultNote(flag)}\n`).join('')
}

function printPflags(flags: readonly (readonly [string, FlagDefinition])[]): string {
  const labels = flags.map(([name, flag]) => {
    const short = flag.shorthand === undefined ? '      ' : `  -${flag.shorthand}, `
    return `${short}--${name}${typeName(flag)}`
  })
  const width = Math.max(0, ...labels.map((label) => label.length)) + 3
  return flags.map(([, flag], i) => `${labels[i]?.padEnd(width)}${flag.help}${defaultNote(flag)}\n`).join('')
}

function typeName(flag: FlagDefinition): string {
  const names = { bool: '', list: ' strings', array: ' stringArray', map: ' mapStringString' } as const
  return flag.kind in names ? names[flag.kind as keyof typeof names] : ` ${flag.kind}`
}

function defaultNote(flag: FlagDefinition): string {
  const { kind } = flag
  if (kind === 'string') return flag.default === '' ? '' : ` (default ${JSON.stringify(flag.default)})`
  if (kind === 'duration') return flag.default === 0 ? '' : ` (default ${printGoDuration(flag.default)})`
  if (kind === 'list' || kind === 'array')
    return flag.default.length === 0 ? '' : ` (default [${flag.default.join(',')}])`
  if (kind === 'map') return ''
  return flag.default === false || flag.default === 0 ? '' : ` (default ${flag.default})`
}
