// A subset of Go's fmt.Sprintf, for the `printf` function that a Corefile can call in the `template` plugin. A "verb"
// is the letter that ends a placeholder, such as the `d` of `%03d`.

import { Buffer } from '../../wire/buffer.ts'
import { printTemplateValue, type TemplateValue } from './go-template-values.ts'

/**
 * Implements `printf` for the verbs that `formatVerb` lists. Any other verb prints Go's error form, such as
 * `%!z(int=1)`.
 */
export function sprintf(format: string, args: readonly TemplateValue[]): string {
  let argIndex = 0
  return format.replaceAll(
    // Matches `%[flags][width][.precision]verb`, such as `%-8.3s`.
    /%([-+0 #]*)([0-9]*)(?:\.([0-9]+))?(.)/gs,
    (_, flags: string, width: string, precision, verb: string) => {
      if (verb === '%') return '%'
      if (argIndex >= args.length) return `%!${verb}(MISSING)`
      const value = args[argIndex++]
      const text = formatVerb(verb, value, flags, precision === undefined ? undefined : Number(precision))
      if (flags.includes('-')) return text.padEnd(Number(width || 0))
      if (!flags.includes('0')) return text.padStart(Number(width || 0))
      // Zeros go between a number's sign and its digits.
      const sign = typeof value === 'number' && verb !== 'c' ? (/^[-+]/.exec(text)?.[0] ?? '') : ''
      return sign + text.slice(sign.length).padStart(Number(width || 0) - sign.length, '0')
    },
  )
}

function formatVerb(verb: string, value: TemplateValue, flags: string, precision: number | undefined): string {
  const isNumber = typeof value === 'number'
  switch (verb) {
    case 'd':
      if (!isNumber) return formatBadVerb(verb, value)
      return flags.includes('+') && value >= 0 ? `+${value}` : String(value)
    case 'x':
      return isNumber ? value.toString(16) : Buffer.from(printTemplateValue(value), 'utf8').toString('hex')
    case 'X':
      return formatVerb('x', value, flags, precision).toUpperCase()
    case 'o':
      return isNumber ? value.toString(8) : formatBadVerb(verb, value)
    case 'b':
      return isNumber ? value.toString(2) : formatBadVerb(verb, value)
    case 'c':
      return isNumber ? String.fromCodePoint(value) : formatBadVerb(verb, value)
    case 't':
      return typeof value === 'boolean' ? String(value) : formatBadVerb(verb, value)
    case 'q':
      return JSON.stringify(printTemplateValue(value))
    case 's':
      return typeof value === 'number' || typeof value === 'boolean'
        ? formatBadVerb(verb, value)
        : printTemplateValue(value).slice(0, precision)
    case 'v':
      return printTemplateValue(value)
    default:
      return formatBadVerb(verb, value)
  }
}

function formatBadVerb(verb: string, value: TemplateValue): string {
  return `%!${verb}(${goTypeOf(value)}=${printTemplateValue(value)})`
}

function goTypeOf(value: TemplateValue): string {
  if (typeof value === 'number') return 'int'
  return typeof value === 'boolean' ? 'bool' : 'string'
}
