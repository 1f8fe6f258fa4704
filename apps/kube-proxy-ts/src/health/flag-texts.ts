// Formats flag values for `/flagz` as Go's pflag library prints them. Called by `readFlags`.

import type { FlagDefinition, FlagTable } from '@kubewire/daemon-kit'
import { printGoDuration } from '@kubewire/kube-model'

/** Returns the formatted value of every flag in `table` by name, including flags that have their default value. */
export function flagTexts(table: FlagTable, values: Readonly<Record<string, unknown>>): ReadonlyMap<string, string> {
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
