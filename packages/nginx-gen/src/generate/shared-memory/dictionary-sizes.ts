// Sizes of nginx's shared dictionaries, from the data that they must hold.

import { byteLength } from '../../language/syntax/byte-length.ts'
import { bytesOf } from '../../language/values/values.ts'
import { configuredDicts } from '../../read/annotations/lua-directives.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import type { DynamicData } from './backends.ts'

/** Dictionary name → size as nginx writes it. */
export interface DictionarySizes {
  readonly [name: string]: string
}

const dictionaryOf: { readonly [K in keyof DynamicData]: string } = {
  backends: 'configuration_data',
  certificates: 'certificate_data',
  servers: 'certificate_servers',
  routes: 'route_table',
}

/**
 * The dictionaries that need more than their configured size. Each has room for its data twice, since new entries are
 * written before old ones are removed. A new size costs a reload, so sizes double, and shrink only once
 * the data needs less than an eighth.
 */
export function grownDictionaries(
  bytes: (kind: keyof DynamicData) => number,
  settings: Settings,
  before: DictionarySizes,
): DictionarySizes {
  const sizes = configuredDicts(settings)
  const grown: Record<string, string> = {}
  for (const [kind, name] of Object.entries(dictionaryOf)) {
    const configured = bytesOf(sizes[name] ?? '0')
    const least = 2 * bytes(kind as keyof DynamicData) + 16 * pageBytes
    const current = bytesOf(before[name] ?? '0')
    const needed = 8 * least < current ? least : Math.max(least, current)
    if (needed > configured) grown[name] = `${2 ** Math.max(0, Math.ceil(Math.log2(needed / 2 ** 20)))}m`
  }
  return grown
}

const pageBytes = 4096
/** A tree node and the prefix of a key. */
const entryBytes = 80

/** The room that an entry takes. nginx's slab allocator rounds up to a power of two, and to whole pages from half a page on. */
export function storedBytes(key: string, text: string | undefined): number {
  if (text === undefined) return 0
  const bytes = entryBytes + byteLength(key) + byteLength(text)
  return bytes > pageBytes / 2 ? Math.ceil(bytes / pageBytes) * pageBytes : 2 ** (32 - Math.clz32(bytes - 1))
}
