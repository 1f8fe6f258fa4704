// The parsers for the values of annotations and ConfigMap keys, used by their definitions in read/. Each parser
// validates the same text that is used afterwards, so a space is validated like any other character. ingress-nginx
// differs: it removes spaces before validating, but then uses the value with them.
//
// A parser's `parse` returns `undefined` for an invalid text, and its `expected` describes valid ones for the error
// message. Its `unvalidated` variant, if it has one, is a more lenient parser that applies to ConfigMap keys, and to
// annotations with `--enable-annotation-validation=false`.
// Source: ingress-nginx 1.15 internal/ingress/annotations/parser/validators.go, the character classes.

import { parseCidr, parseIp } from '@kubewire/kube-model'
import { lexStatement } from '../syntax/lex.ts'
import { isValidPcre } from './compiles.ts'
import { controlCharacters, type ValueParser } from './value-parser.ts'

/** nginx rejects an argument that exceeds its 4 KiB buffer, so values are limited to well below that. */
const maxValueLength = 3000

/** Creates a parser that accepts text that matches `pattern` and does not exceed `maxValueLength`. */
export function textMatching(pattern: RegExp, expected: string): ValueParser<string> {
  return {
    expected,
    parse: (text) => (text.length <= maxValueLength && pattern.test(text) ? text : undefined),
  }
}

/**
 * Accepts any single line of up to `maxValueLength` characters. That is safe, because the configuration printer keeps
 * it inside one argument.
 */
export const anyLine: ValueParser<string> = textMatching(/^/, 'text on one line')

/**
 * Splits a text into arguments as nginx would. Returns `undefined` if the text is malformed or too long, would end the
 * directive or open a block, or has a control character in an argument.
 */
export function parseNginxArguments(text: string): readonly string[] | undefined {
  // A `simple` statement ends with `;` rather than opening a block. `nextOffset` is past the end of `text` only if the
  // appended `;` is what ended the statement.
  const { kind, tokens, nextOffset } = lexStatement(`${text};`, 0)
  const isOneStatement = kind === 'simple' && nextOffset > text.length
  if (!isOneStatement || text.length > maxValueLength) return undefined
  return tokens.some((token) => controlCharacters.test(token)) ? undefined : tokens
}

/**
 * Accepts one nginx argument, and removes its quotes. ingress-nginx writes such values unquoted, so users may have
 * added their own quotes.
 */
export const nginxArgument: ValueParser<string> = {
  expected: 'one nginx argument',
  parse: (text) => {
    const [first, second] = parseNginxArguments(text) ?? []
    return second === undefined ? first : undefined
  },
}

/** Accepts `off`, or the two arguments of a cookie rewrite such as `proxy-cookie-path`. */
export const argumentPair: ValueParser<string> = {
  expected: 'off, or two arguments',
  parse: (text) => (text === 'off' || parseNginxArguments(text)?.length === 2 ? text : undefined),
}

/**
 * Creates a parser that checks `pattern` only while annotation validation is enabled, and otherwise uses `unvalidated`.
 */
export function validatedText(
  pattern: RegExp,
  expected: string,
  unvalidated: ValueParser<string> = anyLine,
): ValueParser<string> {
  return { ...textMatching(pattern, expected), unvalidated }
}

/** Accepts the same booleans as ingress-nginx, which parses them with Go's `strconv.ParseBool`. */
export const flag: ValueParser<boolean> = {
  expected: 'true or false',
  parse: (text) => {
    if (/^(?:1|t|T|TRUE|true|True)$/.test(text)) return true
    return /^(?:0|f|F|FALSE|false|False)$/.test(text) ? false : undefined
  },
}

const maxInt32 = 0x7fffffff

/** Accepts an integer from `-maxInt32` to `maxInt32`, with an optional sign. */
export const integer: ValueParser<number> = {
  expected: 'a whole number',
  parse: (text) => {
    const value = /^[+-]?[0-9]{1,10}$/.test(text) ? Number(text) : Number.NaN
    return Math.abs(value) <= maxInt32 ? value : undefined
  },
}

/** Creates a parser for an integer from `min` to `max`, inclusive. */
export function integerFrom(min: number, max: number = maxInt32): ValueParser<number> {
  return {
    expected: max === maxInt32 ? `a whole number of at least ${min}` : `a whole number from ${min} to ${max}`,
    parse: (text) => {
      const value = integer.parse(text)
      return value !== undefined && value >= min && value <= max ? value : undefined
    },
  }
}

/** Accepts an nginx size: digits with an optional `k`, `m` or `g`. The suffix `b` is also accepted, and removed. */
export const size: ValueParser<string> = {
  expected: 'a size such as 8k or 1m',
  parse: (text) => (/^[0-9]{1,9}[bkmg]?$/i.test(text) ? text.replace(/b$/i, '') : undefined),
}

/**
 * Accepts a limit for the size of a request body, such as `8m`.
 *
 * COMPAT: a size that ends in `b` gives `1m`. ingress-nginx accepts such a size but leaves it out of nginx.conf, so
 * nginx's default applies (`isValidByteSize` in its template).
 */
export const bodySize: ValueParser<string> = {
  expected: size.expected,
  parse: (text) => (size.parse(text) !== undefined && /b$/i.test(text) ? '1m' : size.parse(text)),
}

/** Accepts the size of a buffer or zone. nginx does not accept `g` for those, so `1g` is converted to `1024m`. */
export const memorySize: ValueParser<string> = {
  expected: size.expected,
  parse: (text) => size.parse(text)?.replace(/^([0-9]+)g$/i, (_, digits: string) => `${Number(digits) * 1024}m`),
}

/** Converts an nginx size to bytes: `8k` gives 8192. */
export function bytesOf(text: string): number {
  const factor = { k: 2 ** 10, m: 2 ** 20, g: 2 ** 30 }[text.slice(-1).toLowerCase()] ?? 1
  return Number.parseInt(text, 10) * factor
}

/** Accepts an nginx time, such as `240s`, `1h30m` or a plain number of seconds. */
export const nginxTime: ValueParser<string> = textMatching(
  /^(?:[0-9]{1,9}(?:ms|s|m|h|d|w|M|y)?)(?:[0-9]{1,9}(?:ms|s|m|h|d|w|M|y))*$/,
  'a time such as 60s or 1h',
)

/** Creates a parser that accepts one of `options`. With `ignoreCase`, it returns the spelling from `options`. */
export function oneOf<const T extends string>(
  options: readonly T[],
  settings: { readonly ignoreCase?: boolean } = {},
): ValueParser<T> {
  const fold = (text: string): string => (settings.ignoreCase ? text.toLowerCase() : text)
  return {
    expected: `one of ${options.join(', ')}`,
    parse: (text) => options.find((option) => fold(option) === fold(text)),
  }
}

export const onOff: ValueParser<'on' | 'off'> = oneOf(['on', 'off'])

/**
 * Creates a parser for a comma-separated list. Items are trimmed, empty ones are dropped, and one invalid item makes
 * the whole list invalid.
 */
export function listOf<T>(item: ValueParser<T>): ValueParser<readonly T[]> {
  return {
    expected: `a comma-separated list, each item ${item.expected}`,
    foldsLines: true,
    parse: (text) => {
      const items = splitList(text).map((part) => item.parse(part))
      return items.every((part) => part !== undefined) ? (items as readonly T[]) : undefined
    },
  }
}

/** Splits a text at commas, trims the items and drops empty ones. */
export function splitList(text: string): string[] {
  return text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '')
}

/** Accepts an IP address or a CIDR, and normalizes it to a form that nginx accepts. */
export const cidr: ValueParser<string> = {
  expected: 'an IP address or CIDR',
  parse: (text) => parseCidr(text)?.text ?? parseIp(text)?.text,
}

/** Accepts a comma-separated list of IP addresses and CIDRs. */
export const cidrList: ValueParser<readonly string[]> = listOf(cidr)

/** Accepts letters, digits and `/-._~:`. */
export const basicChars: ValueParser<string> = textMatching(/^[/\-._~a-zA-Z0-9:]*$/, 'letters, digits and / - . _ ~ :')

/** Accepts the characters of `basicChars`, and spaces. */
export const basicCharsWithSpace: ValueParser<string> = validatedText(
  /^[/\-._~a-zA-Z0-9: ]*$/,
  'letters, digits, spaces and / - . _ ~ :',
)

/** Accepts the characters of a URL without nginx variables. It does not check the structure of the URL. */
export const url: ValueParser<string> = validatedText(/^[/\-._~a-zA-Z0-9:,?&=]*$/, 'a URL', nginxArgument)

/** Accepts a URL that may contain nginx variables. */
export const urlWithVariables: ValueParser<string> = validatedText(
  /^[/\-._~a-zA-Z0-9:, ?&=$]*$/,
  'a URL, nginx variables allowed',
)

/** Accepts a path that may refer to capture groups, such as `/$2`. */
export const pathWithCaptures: ValueParser<string> = validatedText(
  /^\/?[-._~a-zA-Z0-9:/$]*$/,
  'a path of letters, digits and - . _ ~ : / $',
  nginxArgument,
)

/** Accepts non-empty text with the characters of `regexText`, which covers host names with `$name` or `${name}`. */
export const hostWithVariables: ValueParser<string> = validatedText(
  /^[-._~a-zA-Z0-9:/^$[\](){}*+?|&=\\]+$/,
  'a host name, nginx variables allowed',
)

/** Accepts nginx variables mixed with letters, digits, `-` and `_`. */
export const textWithVariables: ValueParser<string> = validatedText(
  /^[A-Za-z0-9\-_${}]*$/,
  'letters, digits, - _ and nginx variables',
)

/** Like `textWithVariables`, but also accepts spaces, which stay part of the value. */
export const textWithVariablesAndSpaces: ValueParser<string> = validatedText(
  /^[A-Za-z0-9\-_${} ]*$/,
  'letters, digits, spaces, - _ and nginx variables',
)

/** Reports whether a text is a valid header name that is short enough for nginx's hash tables. */
export function isHeaderName(text: string): boolean {
  return /^[A-Za-z0-9_-]{1,128}$/.test(text)
}

/** Accepts a comma-separated list of header names. */
export const headerList: ValueParser<readonly string[]> = listOf({
  expected: 'a header name',
  parse: (text) => (isHeaderName(text) ? text : undefined),
})

/**
 * Accepts a regex that uses only the characters that ingress-nginx considers safe. It does not check that the regex
 * compiles.
 */
export const regexText: ValueParser<string> = validatedText(
  /^[/\-._~a-zA-Z0-9:^$[\](){}*+?|&=\\]*$/,
  'a regular expression of letters, digits and / - . _ ~ : ^ $ [ ] ( ) { } * + ? | & = \\',
)

/** Accepts a non-empty name with the characters of `regexText`. After a leading `~`, the regex must compile. */
export const serverName: ValueParser<string> = {
  expected: 'a server name',
  parse: (text) => {
    const checked = regexText.parse(text)
    if (checked === undefined || checked === '') return undefined
    return checked.startsWith('~') && !isValidPcre(checked.slice(1)) ? undefined : checked
  },
}

/** Accepts a reference to a Kubernetes object, as `name` or `namespace/name`. */
export const objectName: ValueParser<string> = textMatching(
  /^(?:[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?\/)?[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?$/,
  'a name or namespace/name',
)

/** Reports whether a text is a valid `namespace/name`. A name without a namespace is not. */
export function isNamespacedName(text: string): boolean {
  return text.includes('/') && objectName.parse(text) !== undefined
}

/** Accepts any multi-line text, and trims each line as ingress-nginx does. */
export const snippet: ValueParser<string> = {
  expected: 'nginx configuration',
  multiline: true,
  parse: (text) =>
    text
      .split('\n')
      .map((line) => line.trim())
      .join('\n'),
}

/**
 * Returns the host of an http or https URL. Returns `undefined` for any other text, and for a host that has an empty
 * label or is `unix`, which nginx takes as the start of a Unix socket path.
 */
export function hostOfUrl(text: string): string | undefined {
  // The scheme; a host or a bracketed IPv6 address; an optional port, which may be or end in a variable; and the rest.
  const match =
    /^https?:\/\/(\[[0-9a-fA-F:]+\]|[^/:?#@[\] ]+)(?::(?:[0-9]{1,5}(?:\$[a-z_]+)?|\$[a-z_]+))?(?:[/?].*)?$/i.exec(text)
  // In `http://host$request_uri`, the variable is the path and not part of the host.
  const host = match?.[1]?.replace(/\$(?:request_)?uri\b.*/, '')
  if (!host || text.includes(' ')) return undefined
  return host.toLowerCase() === 'unix' || host.includes('..') ? undefined : host
}
