// Extracts the request body limit from a location's directives, for settings-class.ts.
//
// With dynamic routing, every request first enters one location, where Lua picks the route and jumps to the route's
// named location. nginx checks Content-Length only in the first location, so the Lua router enforces the route's limit
// instead. Source: ngx_http_core_module, client_max_body_size.

import type { ConfigNode } from '../../../language/syntax/node.ts'
import { type PlainNode, plainTree } from '../../../language/syntax/plain.ts'

const nginxDefaultBytes = 1024 * 1024

/** Returns the last `client_max_body_size` among the nodes in bytes, or nginx's default of 1 MiB. 0 means no limit. */
export function maxBodyBytes(nodes: readonly ConfigNode[]): number {
  // A `raw` node is the unparsed text of a snippet, which `plainTree` parses into directives.
  const sizes = nodes.filter(maySetBodyLimit).flatMap((node) => plainTree([node]).filter(isBodyLimit))
  const text = sizes.at(-1)?.args[0]
  return text === undefined ? nginxDefaultBytes : parseBytes(text)
}

function maySetBodyLimit(node: ConfigNode): boolean {
  if (node.kind === 'raw') return node.text.includes('client_max_body_size')
  return node.kind === 'directive' && node.name === 'client_max_body_size'
}

function isBodyLimit({ name }: PlainNode): boolean {
  return name === 'client_max_body_size'
}

/** Parses an nginx size, such as `8m`. Malformed text gives 0. */
function parseBytes(text: string): number {
  const [, digits = '0', unit = ''] = /^(\d+)([kmg]?)$/i.exec(text) ?? []
  return Number(digits) * (unitBytes[unit.toLowerCase()] ?? 1)
}

const unitBytes: { readonly [unit: string]: number } = { k: 1024, m: 1024 ** 2, g: 1024 ** 3 }
