// Finds the end of the Lua code in a `*_by_lua_block`, for the parser. Counting braces is not enough, because Lua
// strings, comments and long brackets may contain them.
// Source: Lua 5.1 manual §2.1; lua-nginx-module ngx_http_lua_lex.

/**
 * Returns the offset of the `}` that closes the block whose code begins at `from`, or -1 if the block is not closed.
 */
export function findLuaBlockEnd(text: string, from: number): number {
  let depth = 1
  let offset = from
  while (offset < text.length) {
    const skipped = skipStringOrComment(text, offset)
    if (skipped > offset) {
      offset = skipped
      continue
    }
    const char = text[offset]
    if (char === '{') depth++
    if (char === '}') depth--
    if (depth === 0) return offset
    offset++
  }
  return -1
}

// Returns the offset after the comment, string or long bracket that starts at `offset`, or `offset` itself if none
// starts there.
function skipStringOrComment(text: string, offset: number): number {
  if (text.startsWith('--', offset)) {
    const longCommentEnd = endOfLongBracket(text, offset + 2)
    if (longCommentEnd > 0) return longCommentEnd
    const end = text.indexOf('\n', offset)
    return end === -1 ? text.length : end + 1
  }
  const char = text[offset]
  if (char === '"' || char === "'") return endOfString(text, offset, char)
  if (char === '[') return endOfLongBracket(text, offset) || offset
  return offset
}

function endOfString(text: string, from: number, quote: string): number {
  for (let offset = from + 1; offset < text.length; offset++) {
    if (text[offset] === '\\') offset++
    else if (text[offset] === quote) return offset + 1
  }
  return text.length
}

// Returns the offset after a long bracket such as `[==[ … ]==]`, or 0 if none starts at `offset`. An unclosed one
// extends to the end of the text. An opening bracket longer than 32 characters is not recognized.
function endOfLongBracket(text: string, offset: number): number {
  const open = /^\[(=*)\[/.exec(text.slice(offset, offset + 32))
  if (open === null) return 0
  const close = text.indexOf(`]${open[1]}]`, offset + open[0].length)
  return close === -1 ? text.length : close + open[0].length
}
