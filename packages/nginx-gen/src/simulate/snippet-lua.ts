// Estimates what the Lua code of a snippet can change, from the names that it uses. Code with any name that is not
// listed here may do anything.
// Source: the API of lua-nginx-module 0.10.23.

import { type ResultPart, requestHeaderPart, responseHeaderPart } from './undecided.ts'

const commentsAndStrings =
  /--\[(=*)\[[\s\S]*?\]\1\]|--.*|\[(=*)\[[\s\S]*?\]\2\]|"(?:\\[\s\S]|[^"\\])*"|'(?:\\[\s\S]|[^'\\])*'/g
/** A name with its fields, and the character that makes it a call or the target of an assignment. */
const references = /(:?[A-Za-z_]\w*(?:\.\w+)*)(?:\s*\[[^\]([]*\])?\s*([("{]|=(?!=))?/g

const harmlessCalls = [
  /^(?:and|elseif|function|if|in|not|or|return|until|while)$/,
  /^(?:ipairs|next|pairs|print|select|tonumber|tostring|type|os\.(?:date|getenv|time)|(?:math|string|table)\.\w+)$/,
  /^:(?:find|format|gmatch|gsub|len|lower|match|sub|upper)$/,
  /^ngx\.(?:log|md5|now|time|\w+_time|(?:de|en)code_\w+|(?:un)?escape_uri|re\.\w+|(?:req|resp)\.get_\w+)$/,
  /^ngx\.req\.(?:read_body|start_time)$/,
]
const readableFields = /^ngx\.(?:[A-Z_]+|status|(?:arg|ctx|header|var)(?:\..*)?)$/

/** Returns the headers that the code may change, or `undefined` if it may do more, such as deny the request. */
export function headersChangedByLua(code: string): readonly ResultPart[] | undefined {
  const bare = code.replaceAll(commentsAndStrings, (text) => (text.startsWith('--') ? ' ' : '""'))
  const parts: ResultPart[] = []
  for (const [, name = '', use] of bare.matchAll(references)) {
    if (/^ngx\.header\b/.test(name)) parts.push(responseHeaderPart('*'))
    else if (/^ngx\.req\.(?:clear|set)_header$/.test(name)) parts.push(requestHeaderPart('*'))
    else if (!isHarmless(name, use)) return undefined
  }
  return parts
}

function isHarmless(name: string, use: string | undefined): boolean {
  const isApi = /^(?:ngx|ndk|_G)\b/.test(name)
  if (use === '=') return !isApi || name.startsWith('ngx.ctx')
  if (use === undefined) return !isApi || readableFields.test(name)
  return harmlessCalls.some((pattern) => pattern.test(name))
}
