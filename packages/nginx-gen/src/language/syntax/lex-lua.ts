// Finds the end of the Lua code in a `*_by_lua_block`, for the parser. Counting braces is not enough, because Lua
// strings, comments and long brackets may contain them.
// Source: Lua 5.1 manual §2.1; lua-nginx-module ngx_http_lua_lex.

/**
 * Returns the offset of the `}` that closes the block whose code begins at `from`, or -1 if the block is not closed.
 */
export function endOfLua(text: string, from: number): number {
  let depth = 1
  let at = from
  while (at < text.length) {
    const skipped = skipLuaText(text, at)
    if (skipped > at) {
      at = skipped
      continue
    }
    const c = text[at]
    if (c === '{') depth++
    if (c === '}' && --depth === 0) return at
    at++
  }
  return -1
}

// Returns the offset after the comment, string or long bracket that starts at `at`, or `at` itself if none starts
// there.
function skipLuaText(text: string, at: number): number {
  if (text.startsWith('--', at)) {
    const long = longBracket(text, at + 2)
    if (long > 0) return long
    const end = text.indexOf('\n', at)
    return end === -1 ? text.length : end + 1
  }
  const c = text[at]
  if (c === '"' || c === "'") return endOfString(text, at, c)
  if (c === '[') return longBracket(text, at) || at
  return at
}

function endOfString(text: string, from: number, quote: string): number {
  for (let at = from + 1; at < text.length; at++) {
    if (text[at] === '\\') at++
    else if (text[at] === quote) return at + 1
  }
  return text.length
}

// Returns the offset after a long bracket such as `[==[ … ]==]`, or 0 if none starts at `at`.
function longBracket(text: string, at: number): number {
  const open = /^\[(=*)\[/.exec(text.slice(at, at + 32))
  if (open === null) return 0
  const close = text.indexOf(`]${open[1]}]`, at + open[0].length)
  return close === -1 ? text.length : close + open[0].length
}
