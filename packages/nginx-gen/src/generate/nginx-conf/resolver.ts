// Renders the `resolver` directive of the `http` and `stream` blocks, which names the DNS servers that nginx queries at
// run time.

import { type ConfigNode, directive, literal } from '../../language/syntax/node.ts'
import type { Model } from '../../read/model/model.ts'
import type { ConfigPaths } from './paths.ts'

/** Renders `resolver`, or nothing if no DNS server is known. */
export function renderResolver({ settings, options }: Model, { resolvers }: ConfigPaths): readonly ConfigNode[] {
  if (resolvers.length === 0) return []
  const ipv6Option = settings['disable-ipv6-dns'] || !options.ipv6 ? ['ipv6=off'] : []
  return [directive('resolver', ...resolvers.map(literal), 'valid=30s', ...ipv6Option)]
}
