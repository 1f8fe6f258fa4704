// The functions that a Corefile can call in the `template` plugin, whose records are written in Go's text/template
// language. They are Go's built-in functions except `call`, plus the `parseInt` that CoreDNS adds.

import { compareText } from '@kubewire/kube-model'
import { Buffer } from '../../wire/buffer.ts'
import { parseUint } from '../parse-uint.ts'
import { isTrue, printValue, type TemplateObject, type TemplateValue } from './go-template-values.ts'

/** A template function. A piped value is passed as the last argument. */
export type TemplateFunction = (args: readonly TemplateValue[]) => TemplateValue

export const templateFunctions: { readonly [name: string]: TemplateFunction } = {
  index: ([value, ...keys]) => keys.reduce<TemplateValue>(elementAt, value),
  slice: ([value, from, to]) => {
    if (typeof value !== 'string' && !Array.isArray(value)) throw new Error(`can't slice item of type ${typeof value}`)
    const [start, end] = [Number(from ?? 0), Number(to ?? value.length)]
    if (start < 0 || end > value.length || start > end)
      throw new Error(`index out of range: ${start < 0 ? start : end}`)
    return value.slice(start, end)
  },
  len: ([value]) => {
    if (Array.isArray(value)) return value.length
    if (typeof value === 'object' && value !== null) return Object.keys(value).length
    return Buffer.byteLength(String(value))
  },
  not: ([value]) => !isTrue(value),
  // As in Go, `and` returns its first false argument and `or` its first true one, or else the last argument.
  and: (args) => args.find((arg) => !isTrue(arg)) ?? args[args.length - 1],
  or: (args) => args.find(isTrue) ?? args[args.length - 1],
  // `eq a b c` means that a equals b or a equals c.
  eq: ([first, ...others]) => {
    for (const other of others) checkComparable(first, other)
    return others.includes(first)
  },
  ne: ([a, b]) => {
    checkComparable(a, b)
    return a !== b
  },
  lt: ([a, b]) => compareValues(a, b) < 0,
  le: ([a, b]) => compareValues(a, b) <= 0,
  gt: ([a, b]) => compareValues(a, b) > 0,
  ge: ([a, b]) => compareValues(a, b) >= 0,
  // Go adds a space between two operands if neither is a string.
  print: (args) =>
    args
      .map((arg, i) => {
        const isSpaced = i > 0 && typeof arg !== 'string' && typeof args[i - 1] !== 'string'
        return `${isSpaced ? ' ' : ''}${printValue(arg)}`
      })
      .join(''),
  println: (args) => `${args.map(printValue).join(' ')}\n`,
  printf: ([format, ...args]) => formatText(String(format), args),
  html: (args) => concatenate(args).replaceAll(/["&'<>\0]/g, (c) => htmlEscapes[c] ?? c),
  js: (args) => concatenate(args).replaceAll(/[\\'"<>&=]|[\0-\x1f]/g, escapeScript),
  // Unlike `encodeURIComponent`, Go writes a space as `+` and also escapes `!'()*`.
  urlquery: (args) =>
    encodeURIComponent(concatenate(args))
      .replaceAll('%20', '+')
      .replaceAll(/[!'()*]/g, percentEscape),
  // Go's strconv.ParseUint(text, base, bits), which CoreDNS provides to templates.
  parseInt: ([text, base, bits = 0]) => {
    const radix = Number(base)
    const value = parseUint(String(text), radix, Number(bits))
    if (typeof value === 'string') throw new Error(value)
    // The other functions work on `number`, so a value above 2^53 fails if converting it would change its digits.
    if (Number(value).toString(radix || 10) !== value.toString(radix || 10)) {
      throw new Error(`parseInt: ${value} is too large to represent exactly`)
    }
    return Number(value)
  },
}

function concatenate(args: readonly TemplateValue[]): string {
  return args.map(printValue).join('')
}

/** Returns the element of a list, string or map at a key, for the `index` function. */
function elementAt(collection: TemplateValue, key: TemplateValue): TemplateValue {
  if (Array.isArray(collection) || typeof collection === 'string') {
    if (typeof key !== 'number' || key < 0 || key >= collection.length)
      throw new Error(`index out of range: ${printValue(key)}`)
    return typeof collection === 'string' ? collection.charCodeAt(key) : collection[key]
  }
  if (typeof collection !== 'object' || collection === null)
    throw new Error(`can't index item of type ${typeof collection}`)
  if (typeof key !== 'string')
    throw new Error(`value has type ${typeof key === 'number' ? 'int' : typeof key}; should be string`)
  const found = (collection as TemplateObject)[key]
  // A member may be a function, which computes the value on demand.
  // COMPAT: a missing map key yields Go's zero value, which is an empty string for every map that templates can access.
  return typeof found === 'function' ? found() : (found ?? '')
}

function checkComparable(a: TemplateValue, b: TemplateValue): void {
  if (typeof a !== typeof b) throw new Error('incompatible types for comparison')
}

function compareValues(a: TemplateValue, b: TemplateValue): number {
  checkComparable(a, b)
  if (typeof a === 'string' && typeof b === 'string') return compareText(a, b)
  if (typeof a === 'number' && typeof b === 'number') return a - b
  throw new Error('invalid type for comparison')
}

const htmlEscapes: { readonly [character: string]: string } = {
  '"': '&#34;',
  '&': '&amp;',
  "'": '&#39;',
  '<': '&lt;',
  '>': '&gt;',
  '\0': '\uFFFD',
}

function escapeScript(character: string): string {
  if (character === '\\' || character === "'" || character === '"') return `\\${character}`
  return `\\u${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`
}

function percentEscape(character: string): string {
  return `%${character.charCodeAt(0).toString(16).toUpperCase()}`
}

/**
 * Implements `printf` for the verbs that `formatOne` lists. Any other verb prints Go's error form, such as
 * `%!z(int=1)`.
 */
function formatText(format: string, args: readonly TemplateValue[]): string {
  let argIndex = 0
  return format.replaceAll(
    // Matches `%[flags][width][.precision]verb`, such as `%-8.3s`.
    /%([-+0 #]*)([0-9]*)(?:\.([0-9]+))?(.)/gs,
    (_, flags: string, width: string, precision, verb: string) => {
      if (verb === '%') return '%'
      if (argIndex >= args.length) return `%!${verb}(MISSING)`
      const value = args[argIndex++]
      const text = formatOne(verb, value, flags, precision === undefined ? undefined : Number(precision))
      if (flags.includes('-')) return text.padEnd(Number(width || 0))
      if (!flags.includes('0')) return text.padStart(Number(width || 0))
      // Zeros go between a number's sign and its digits.
      const sign = typeof value === 'number' && verb !== 'c' ? (/^[-+]/.exec(text)?.[0] ?? '') : ''
      return sign + text.slice(sign.length).padStart(Number(width || 0) - sign.length, '0')
    },
  )
}

function formatOne(verb: string, value: TemplateValue, flags: string, precision: number | undefined): string {
  const isNumber = typeof value === 'number'
  switch (verb) {
    case 'd':
      if (!isNumber) return wrongVerb(verb, value)
      return flags.includes('+') && value >= 0 ? `+${value}` : String(value)
    case 'x':
      return isNumber ? value.toString(16) : Buffer.from(printValue(value), 'utf8').toString('hex')
    case 'X':
      return formatOne('x', value, flags, precision).toUpperCase()
    case 'o':
      return isNumber ? value.toString(8) : wrongVerb(verb, value)
    case 'b':
      return isNumber ? value.toString(2) : wrongVerb(verb, value)
    case 'c':
      return isNumber ? String.fromCodePoint(value) : wrongVerb(verb, value)
    case 't':
      return typeof value === 'boolean' ? String(value) : wrongVerb(verb, value)
    case 'q':
      return JSON.stringify(printValue(value))
    case 's':
      return typeof value === 'number' || typeof value === 'boolean'
        ? wrongVerb(verb, value)
        : printValue(value).slice(0, precision)
    case 'v':
      return printValue(value)
    default:
      return wrongVerb(verb, value)
  }
}

function wrongVerb(verb: string, value: TemplateValue): string {
  return `%!${verb}(${goTypeOf(value)}=${printValue(value)})`
}

function goTypeOf(value: TemplateValue): string {
  if (typeof value === 'number') return 'int'
  return typeof value === 'boolean' ? 'bool' : 'string'
}
