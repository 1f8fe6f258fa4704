// Predicts which directives of a snippet (raw nginx configuration in an annotation) nginx will reject because of the
// directives around them: duplicates, and locations that cannot be nested.

import { directiveRule } from '../../language/syntax/directives.ts'
import type { ConfigTree } from '../../language/syntax/node.ts'
import { type PlainNode, plainLine, plainTree } from '../../language/syntax/plain.ts'
import { flattenDirectives, snippetDirectives } from '../../language/syntax/snippet.ts'

/** Returns the first conflict between a snippet and the rest of the server blocks that contain it. */
export function firstConflict(snippet: string, servers: ConfigTree): string | undefined {
  const snippetDuplicateKeys = new Set(flattenDirectives(snippetDirectives(snippet)).map(duplicateKeyOf))
  return flattenDirectives(plainTree(servers)).flatMap((parent) => conflictsIn(parent, snippetDuplicateKeys))[0]
}

/**
 * Returns a key that is equal for two directives which nginx considers duplicates. `location ^~ /a` and `location /a`
 * both give `location /a`, and `access_by_lua_block` and `access_by_lua_file` both give `access_by_lua`.
 */
function duplicateKeyOf(node: PlainNode): string {
  return node.name === 'location' ? plainLine(node).replace('^~ ', '') : node.name.replace(/_by_lua.*/, '_by_lua')
}

const oncePerBlockDirectives: readonly string[] = ['proxy_pass', 'auth_request', 'auth_basic', 'satisfy', 'expires']

/** Reports whether nginx rejects two directives with this `duplicateKeyOf` in one block. */
function isOncePerBlock(duplicateKey: string): boolean {
  const isExactOrPrefixLocation = /^location [=/]/.test(duplicateKey)
  const isLuaHandler = /^\w+_by_lua$/.test(duplicateKey) && !duplicateKey.startsWith('set')
  const isTimeoutOrSize = /^\w+_(?:timeout|size)$/.test(duplicateKey)
  return isExactOrPrefixLocation || isLuaHandler || isTimeoutOrSize || oncePerBlockDirectives.includes(duplicateKey)
}

/**
 * Returns an error for each child of `parent` that is a forbidden duplicate, or a location that cannot be nested there.
 * Only the snippet's directives, listed in `snippetDuplicateKeys`, are checked.
 */
function conflictsIn(parent: PlainNode, snippetDuplicateKeys: ReadonlySet<string>): readonly string[] {
  const seenKeys = new Set<string>()
  const conflicts: string[] = []
  for (const node of parent.children ?? []) {
    const duplicateKey = duplicateKeyOf(node)
    if (!snippetDuplicateKeys.has(duplicateKey)) continue
    const isNestedLocation = parent.name === 'location' && node.name === 'location'
    // nginx also rejects a repeated flag, which is a directive that takes `on` or `off`.
    if (seenKeys.has(duplicateKey) && (isOncePerBlock(duplicateKey) || directiveRule(node.name)?.isFlag))
      conflicts.push(`${duplicateKey} appears twice in one block`)
    else if (isNestedLocation && !canNestLocation(node, parent))
      conflicts.push(`${duplicateKey} cannot be nested in ${plainLine(parent)}`)
    seenKeys.add(duplicateKey)
  }
  return conflicts
}

/**
 * nginx allows no location inside an exact one. Elsewhere, a nested location must be a regex or extend its parent's
 * path.
 */
function canNestLocation(child: PlainNode, parent: PlainNode): boolean {
  if (parent.args[0] === '=') return false
  if (child.args[0]?.startsWith('~')) return true
  return child.args.at(-1)?.startsWith(parent.args.at(-1) ?? '') === true
}
