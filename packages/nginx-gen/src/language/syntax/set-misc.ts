// Rewrites directives of the set-misc module in snippets as `set_by_lua`. ingress-nginx includes that module, but the
// nginx used here does not. The Lua code is constant, and the user's value is passed to it as an argument. For
// example, `set_md5 $hash $uri;` becomes `set_by_lua $hash "return ngx.md5(ngx.arg[1])" $uri;`.

import { lexStatement } from './lex.ts'
import { findLuaBlockEnd } from './lex-lua.ts'
import { type Raw, raw } from './node.ts'
import { quoteText } from './quote.ts'

/**
 * The Lua expression for each supported directive. `ngx.arg[1]` is the input value. `set_if_empty` also gets the
 * current value of the target variable, as `ngx.arg[2]`.
 */
const expressions: ReadonlyMap<string, string> = new Map([
  ['set_escape_uri', 'ngx.escape_uri(ngx.arg[1])'],
  ['set_unescape_uri', 'ngx.unescape_uri(ngx.arg[1])'],
  ['set_encode_base64', 'ngx.encode_base64(ngx.arg[1])'],
  ['set_decode_base64', 'assert(ngx.decode_base64(ngx.arg[1]))'],
  ['set_md5', 'ngx.md5(ngx.arg[1])'],
  ['set_if_empty', "ngx.arg[2] == '' and ngx.arg[1] or ngx.arg[2]"],
])

/** Rewrites the set-misc directives of a user's snippet, and returns a node that is printed verbatim in nginx.conf. */
export function renderUserSnippet(text: string): Raw {
  let rewritten = ''
  let copiedUpTo = 0
  for (let offset = 0; offset < text.length;) {
    // A statement of kind `simple` ends in `;`, and one of kind `open` in `{`. `nextOffset` is the offset after it.
    const { kind, tokens, start, nextOffset } = lexStatement(text, offset)
    // With one argument, the directive transforms the variable in place.
    const [name = '', target, source = target] = tokens
    // Always advance, so that the loop ends on malformed text too.
    offset = Math.max(nextOffset, offset + 1)
    // Skip the body of a Lua block, which is not nginx syntax.
    const isLuaBlock = kind === 'open' && name.endsWith('_by_lua_block')
    if (isLuaBlock) offset = Math.max(offset, findLuaBlockEnd(text, nextOffset))
    const expression = expressions.get(name)
    if (kind !== 'simple' || expression === undefined) continue
    if (target === undefined || source === undefined) continue
    const args = [target, `return ${expression}`, source, ...(name === 'set_if_empty' ? [target] : [])]
    rewritten += `${text.slice(copiedUpTo, start)}set_by_lua ${args.map(quoteText).join(' ')};`
    copiedUpTo = nextOffset
  }
  return raw(rewritten + text.slice(copiedUpTo))
}
