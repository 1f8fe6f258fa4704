// The functions that a Corefile can call in the `template` plugin, whose records are written in Go's text/template
// language. They are Go's built-in functions except `call`, plus the `parseInt` that CoreDNS adds.

import { compareText } from '@kubewire/kube-model'
import { Buffer } from '../../wire/buffer.ts'
import { parseUint } from '../parse-uint.ts'
import { sprintf } from './go-printf.ts'
import { isTruthy, printTemplateValue, type TemplateObject, type TemplateValue } from './go-template-values.ts'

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
  not: ([value]) => !isTruthy(value),
  // As in Go, `and` returns its first false argument and `or` its first true one, or else the last argument.
  and: (args) => args.find((arg) => !isTruthy(arg)) ?? args[args.length - 1],
  or: (args) => args.find(isTruthy) ?? args[args.length - 1],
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
        return `${isSpaced ? ' ' : ''}${printTemplateValue(arg)}`
      })
      .join(''),
  println: (args) => `${args.map(printTemplateValue).join(' ')}\n`,
  printf: ([format, ...args]) => sprintf(String(format), args),
  html: (args) => concatenate(args).replaceAll(/["&'<>\0]/g, (c) => htmlEscapes[c] ?? c),
  js: (args) => concatenate(args).replaceAll(/[\\'"<>&=]|[\0-\x1f]/g, escapeJsCharacter),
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
  return args.map(printTemplateValue).join('')
}

/** Returns the element of a list, string or map at a key, for the `index` function. */
function elementAt(collection: TemplateValue, key: TemplateValue): TemplateValue {
  if (Array.isArray(collection) || typeof collection === 'string') {
    if (typeof key !== 'number' || key < 0 || key >= collection.length)
      throw new Error(`index out of range: ${printTemplateValue(key)}`)
    return typeof collection === 'string' ? collection.charCodeAt(key) : collection[key]
  }
  if (typeof collection !== 'object' || collection === null)
    throw new Error(`can't index item of type ${typeof collection}`)
  if (typeof key !== 'string')
    throw new Error(`value has type ${typeof key === 'number' ? 'int' : typeof key}; should be string`)
  const member = (collection as TemplateObject)[key]
  // A member may be a function, which computes the value on demand.
  // COMPAT: a missing map key yields Go's zero value, which is an empty string for every map that templates can access.
  return typeof member === 'function' ? member() : (member ?? '')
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

function escapeJsCharacter(character: string): string {
  if (character === '\\' || character === "'" || character === '"') return `\\${character}`
  return `\\u${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`
}

function percentEscape(character: string): string {
  return `%${character.charCodeAt(0).toString(16).toUpperCase()}`
}
