// Formats command-line flag values for the `/flagz` debug page. The format matches upstream kube-proxy, which prints
// them with Go's pflag library: `1m30s` for a duration, `[a,b]` for a list, and `a=1,b=2` for a map.

import type { FlagDefinition, FlagTable } from '@kubewire/daemon-kit'
import { printGoDuration } from '@kubewire/kube-model'

/** Returns the formatted value of every flag in `table` by name, including flags that have their default value. */
export function printFlagValues(
  table: FlagTable,
  values: Readonly<Record<string, unknown>>,
): ReadonlyMap<string, string> {
  return new Map(Object.entries(table).map(([name, { kind }]) => [name, printValue(kind, values[name])]))
}

function printValue(kind: FlagDefinition['kind'], value: unknown): string {
  switch (kind) {
    case 'duration':
      return printGoDuration(value as number)
    case 'list':
    case 'array':
      return `[${(value as readonly string[]).join(',')}]`
    case 'map':
      return Object.entries(value as Readonly<Record<string, string>>)
        .map(([key, text]) => `${key}=${text}`)
        .sort()
        .join(',')
    default:
      return String(value)
  }
}
