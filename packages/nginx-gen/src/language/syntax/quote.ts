// Quotes and escapes directive arguments for nginx.conf, so that user input cannot break out of its argument. nginx
// reads back the same text, except for NUL characters. This is the only file that escapes nginx syntax.
// Source: nginx 1.22 src/core/ngx_conf_file.c, ngx_conf_read_token (quotes, `\`, `{`, `;`, `#`).

import type { ArgumentPosition } from './argument-position.ts'
import { expandsVariables } from './directives.ts'
import { type Argument, type Block, block, directive, type TextArgument, word } from './node.ts'

// nginx has no escape for `$`. The usual workaround is a variable that contains one.
const dollarVariable = 'literal_dollar'

/**
 * The `geo` block that defines `$literal_dollar`. (`geo` does not expand variables in its values.) The variable escapes
 * `$` in `literal` arguments, whose text nginx must not interpret. An `http` block that uses it must contain this once.
 */
export const literalDollar: Block = block('geo', [word(`$${dollarVariable}`)], [directive('default', word('$'))])

/**
 * Returns an argument's text before quoting. A `$` in a `literal` becomes `${literal_dollar}` if nginx expands
 * variables at `position`: this argument of this directive. A `list` is one argument that is joined from several parts.
 */
export function argumentText(argument: Argument, position: ArgumentPosition): string {
  if (argument.kind === 'list') {
    return argument.items.map((item) => partText(item, position)).join(argument.separator)
  }
  return partText(argument, position)
}

/** Returns an argument as it is written in nginx.conf. */
export function quoteArgument(argument: Argument, position: ArgumentPosition): string {
  return quoteText(argumentText(argument, position))
}

/**
 * Quotes and escapes a text if necessary. NUL characters are dropped, because an nginx argument cannot contain one.
 * Line breaks and tabs are escaped, so that a directive stays on one line.
 */
export function quoteText(text: string): string {
  if (plainWord.test(text) || safeWithoutQuotes.test(text)) return text
  const escaped = text.replaceAll(/[\\"\n\r\t\0]/g, (c) => escapes[c] ?? '')
  return `"${escaped}"`
}

// A fast path that matches most arguments. It is a subset of `safeWithoutQuotes`.
const plainWord = /^\$?[A-Za-z0-9_./=:~*-]+$/

// Matches text that needs no quotes: no white space, quote, `;`, brace, backslash or control character (`\p{C}`).
// `${name}` is allowed, because nginx reads it as part of the token. The two groups are the same, except that the
// first also excludes `#`, which would start a comment.
const safeWithoutQuotes = /^(?:[^\s"'\\;{}#$\p{C}]|\$\{\w+\}|\$(?!\{))(?:[^\s"'\\;{}$\p{C}]|\$\{\w+\}|\$(?!\{))*$/u

const escapes: { readonly [character: string]: string } = {
  '\\': '\\\\',
  '"': '\\"',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
}

function partText(part: TextArgument, position: ArgumentPosition): string {
  if (part.kind !== 'literal' || !part.text.includes('$') || !expandsVariables(position)) return part.text
  return part.text.replaceAll('$', `\${${dollarVariable}}`)
}
