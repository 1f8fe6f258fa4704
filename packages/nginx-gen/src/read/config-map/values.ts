// Constructors and value parsers with which the other files of this directory define ConfigMap keys ("settings"), most
// of them in one line. In the constructors, `value` parses the key's text, `fallback` is its default, `summary` is its
// description, and `place` is the nginx context that its directive goes into. A parser returns `undefined` for invalid
// text, and its `expected` describes valid text for the error message.

import { parseIp } from '@kubewire/kube-model'
import { lexStatement } from '../../language/syntax/lex.ts'
import { directive, literal } from '../../language/syntax/node.ts'
import { isValidPcre } from '../../language/values/compiles.ts'
import {
  controlCharacters,
  flag,
  integer,
  integerFrom,
  isHeaderName,
  listOf,
  splitList,
  textMatching,
  type ValueParser,
} from '../../language/values/values.ts'
import type { OptionalModule } from '../flags/optional-modules.ts'
import type { DirectiveContext, Setting } from './define.ts'

/**
 * Defines a setting that renders no directive itself; other code reads its value.
 */
export function defineSetting<T>(value: ValueParser<T>, fallback: T, summary: string): Setting<T> {
  return { value, fallback, summary }
}

/** Defines a setting that has no effect without an optional nginx module. */
export function defineModuleSetting<T>(
  module: OptionalModule,
  value: ValueParser<T>,
  fallback: T,
  summary: string,
): Setting<T> {
  return { value, fallback, summary, module }
}

/**
 * Defines a non-negative integer that is rendered as the directive `name`, with `unit` appended: `keepalive_timeout
 * 75s`.
 */
export function numberDirectiveSetting(
  name: string,
  fallback: number,
  unit: '' | 's',
  summary: string,
  place: DirectiveContext = 'http',
): Setting<number> {
  return { value: integerFrom(0), fallback, summary, place, render: (n) => [directive(name, `${n}${unit}`)] }
}

/** Defines a boolean that is rendered as `name on` or `name off`. */
export function flagDirectiveSetting(
  name: string,
  fallback: boolean,
  summary: string,
  place: DirectiveContext = 'http',
): Setting<boolean> {
  return { value: flag, fallback, summary, place, render: (on) => [directive(name, on ? 'on' : 'off')] }
}

/** Defines a string that is rendered as the argument of the directive `name`. An empty string renders nothing. */
export function textDirectiveSetting(
  name: string,
  value: ValueParser<string>,
  fallback: string,
  summary: string,
  place: DirectiveContext = 'http',
): Setting<string> {
  return { value, fallback, summary, place, render: (text) => (text === '' ? [] : [directive(name, literal(text))]) }
}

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

/** Defines a comma-separated list without duplicates. If some items are invalid, the valid ones still apply. */
export function lenientListSetting<T>(
  itemParser: ValueParser<T>,
  fallback: readonly T[],
  summary: string,
): Setting<readonly T[]> & { invalid(text: string): readonly T[] } {
  return {
    value: { expected: listOf(itemParser).expected, parse: (text) => unique(listOf(itemParser).parse(text)) },
    fallback,
    summary,
    // `invalid` gives the value to use if `parse` fails.
    invalid: (text) => {
      const parsed = splitList(text).map((part) => itemParser.parse(part))
      return [...new Set(parsed.filter((part) => part !== undefined))]
    },
  }
}

function unique<T>(items: readonly T[] | undefined): readonly T[] | undefined {
  return items === undefined ? undefined : [...new Set(items)]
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

/** Marks a setting that restricts access, so that an invalid value does not fall back to the default. */
export function protective<T>(setting: Setting<T>): Setting<T> {
  return { ...setting, protective: true }
}

/**
 * Defines a list of allowed or trusted addresses. If some items are invalid and the key has no earlier valid value,
 * those items are dropped. An empty list would allow all, so if no item is left, the list becomes `[noMatch]`, a value
 * that admits no remote client.
 */
export function allowListSetting(
  itemParser: ValueParser<string>,
  fallback: readonly string[],
  failClosedItem: string,
  summary: string,
): Setting<readonly string[]> {
  const list = lenientListSetting(itemParser, fallback, summary)
  // A value that has only separators, such as `,`, is invalid rather than an empty list.
  const parse = (text: string): readonly string[] | undefined =>
    text !== '' && splitList(text).length === 0 ? undefined : list.value.parse(text)
  return protective({
    ...list,
    value: { ...list.value, parse },
    invalid: (text) => (list.invalid(text).length > 0 ? list.invalid(text) : [failClosedItem]),
  })
}

/**
 * Defines a list of blocked clients. If some items are invalid and the key has no earlier valid value, those items are
 * dropped. If no item is left, the Ingresses that the list protects return 503.
 */
export function denyListSetting(itemParser: ValueParser<string>, summary: string): Setting<readonly string[]> {
  return protective(lenientListSetting(itemParser, [], summary))
}
