// The parsers for the values of ConfigMap keys, which the key definitions in this directory use. A parser returns
// `undefined` for invalid text, and its `expected` describes valid text for the error message.

import { parseIp } from '@kubewire/kube-model'
import { lexStatement } from '../../language/syntax/lex.ts'
import { isValidPcre } from '../../language/values/compiles.ts'
import { controlCharacters, type ValueParser } from '../../language/values/value-parser.ts'
import { integer, isHeaderName, splitList, textMatching } from '../../language/values/values.ts'

/**
 * Accepts any text of up to 3,000 characters. This is safe, because it is quoted in nginx.conf. The caller deals with
 * line breaks before it runs a parser that is not marked `multiline`.
 */
export const anyText: ValueParser<string> = textMatching(/^.*$/s, 'text on one line')

/** Accepts any text, including line breaks. */
export const multilineText: ValueParser<string> = {
  expected: 'nginx configuration',
  multiline: true,
  parse: (text) => text,
}

/** Accepts a space-separated list, such as MIME types, for directives with several arguments. */
export const spaceSeparated: ValueParser<string> = textMatching(
  /^[A-Za-z0-9_./+*-]+(?: +[A-Za-z0-9_./+*-]+)*$/,
  'a space-separated list',
)

/** Accepts a regex that nginx can compile, or the empty string. */
export const regexOrEmpty: ValueParser<string> = {
  expected: 'a valid regex',
  parse: (text) => (text === '' || isValidPcre(text) ? text : undefined),
}

const maxItemLength = 1000

/** Accepts literal text, or a regex that is prefixed with `~` or `~*`. */
export const textOrRegex: ValueParser<string> = {
  expected: 'a text, or ~ and a regex',
  parse: (text) => {
    const pattern = /^~\*?(.*)$/.exec(text)?.[1]
    if (text.length > maxItemLength || controlCharacters.test(text)) return undefined
    return pattern === undefined || isValidPcre(pattern) ? text : undefined
  },
}

/**
 * Parses a comma-separated list. Items longer than 1,000 characters are dropped, to stay within nginx's limit on
 * arguments.
 */
export const commaSeparatedList: ValueParser<readonly string[]> = {
  expected: 'a comma-separated list',
  parse: (text) => splitList(text).filter((item) => item.length <= maxItemLength),
}

/** Accepts an HTTP header name. */
export const headerName: ValueParser<string> = {
  expected: 'a header name',
  parse: (text) => (isHeaderName(text) ? text : undefined),
}

/** Accepts an IPv4 or IPv6 address. */
export const ipAddress: ValueParser<string> = {
  expected: 'an IP address',
  parse: (text) => (parseIp(text) === undefined ? undefined : text),
}

const maxLogFormatLength = 4000
const dollarWithoutName = /\$(?![A-Za-z_]|\{[A-Za-z_]\w*\})/

/** Parses an nginx log format. It may span lines, and every `$` must start a variable name. */
export const logFormat: ValueParser<string> = {
  expected: 'a log format of nginx',
  multiline: true,
  parse: (text) => {
    if (text.length > maxLogFormatLength || text.includes('\0')) return undefined
    if (dollarWithoutName.test(text)) return undefined
    // COMPAT: ingress-nginx writes the value between single quotes, so users escape characters and concatenate quoted
    // parts, as in `$host' '$status`. Such text is decoded as nginx would decode it. Text that does not form exactly
    // one statement when it is quoted this way is used unchanged.
    const statement = `'${text}';`
    const { kind, tokens: parts, nextOffset } = lexStatement(statement, 0)
    const isOneStatement = kind === 'simple' && nextOffset === statement.length
    return isOneStatement ? parts.join('') : text
  },
}

/** Accepts a reference to an object, written as `namespace/name`. */
export const namespacedName: ValueParser<string> = textMatching(
  /^[a-z0-9](?:[a-z0-9-]*[a-z0-9])?\/[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?$/,
  'namespace/name',
)

/** Accepts the status codes of a redirect. */
export const redirectCode: ValueParser<number> = {
  expected: 'one of 301, 302, 307, 308',
  parse: (text) => ([301, 302, 307, 308].includes(Number(text)) ? Number(text) : undefined),
}

/** Returns a parser for a status code from `min` to `max`. */
export function statusCode(min: number, max: number): ValueParser<number> {
  return {
    expected: `a status code from ${min} to ${max}`,
    parse: (text) => {
      const code = integer.parse(text)
      return code !== undefined && code >= min && code <= max ? code : undefined
    },
  }
}
