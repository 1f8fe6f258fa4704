// Computes the sizes of nginx's Lua shared dictionaries from the data that they must store.

import { byteLength } from '../../language/syntax/byte-length.ts'
import { bytesOf } from '../../language/values/values.ts'
import { configuredSharedDictSizes } from '../../read/annotations/lua-setup.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import type { DynamicData } from './backends.ts'

/** Maps each dictionary's name to its size in nginx's notation, such as `16m`. */
export interface DictionarySizes {
  readonly [name: string]: string
}

/** The dictionary that stores each kind of data that the controller sends to nginx without a reload. */
const dictionaryOf: { readonly [K in keyof DynamicData]: string } = {
  backends: 'configuration_data',
  certificates: 'certificate_data',
  servers: 'certificate_servers',
  routes: 'route_table',
}

/**
 * Returns the sizes of the dictionaries that need more than their configured size. Each gets room for twice its data,
 * because new entries are written before old ones are removed. A new size needs a reload, so sizes grow in powers of
 * two, and a dictionary shrinks only when it needs less than an eighth of its current size.
 *
 * @param usedBytesOf - returns the shared memory that the entries of one kind occupy
 * @param previousSizes - the previous result of this function
 */
export function computeDictionarySizes(
  usedBytesOf: (kind: keyof DynamicData) => number,
  settings: Settings,
  previousSizes: DictionarySizes,
): DictionarySizes {
  const configuredSizes = configuredSharedDictSizes(settings)
  const grown: Record<string, string> = {}
  for (const [kind, name] of Object.entries(dictionaryOf)) {
    const configured = bytesOf(configuredSizes[name] ?? '0')
    // The 16 pages leave room for the allocator's own data and its partly filled pages.
    const minimum = 2 * usedBytesOf(kind as keyof DynamicData) + 16 * pageBytes
    const current = bytesOf(previousSizes[name] ?? '0')
    const shrinks = minimum < current / 8
    const needed = shrinks ? minimum : Math.max(minimum, current)
    if (needed > configured) grown[name] = `${nextPowerOfTwo(Math.ceil(needed / mebibyte))}m`
  }
  return grown
}

const mebibyte = 1024 * 1024
const pageBytes = 4096
/** The overhead of one entry: its tree node and the prefix of its key. */
const entryOverheadBytes = 80

/**
 * Returns the bytes of shared memory that an entry with the value `text` occupies, or 0 if there is no value. nginx's
 * slab allocator rounds up to a power of two or, above half a page, to whole pages.
 */
export function storedBytes(key: string, text: string | undefined): number {
  if (text === undefined) return 0
  const bytes = entryOverheadBytes + byteLength(key) + byteLength(text)
  return bytes > pageBytes / 2 ? Math.ceil(bytes / pageBytes) * pageBytes : nextPowerOfTwo(bytes)
}

function nextPowerOfTwo(min: number): number {
  let power = 1
  while (power < min) power *= 2
  return power
}
