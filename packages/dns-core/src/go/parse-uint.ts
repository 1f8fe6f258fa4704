// Parses unsigned integers with the syntax and error messages of Go's strconv.ParseUint, for the `parseInt` function of
// templates and the numbers of `rewrite edns0` rules.

/** An integer literal of Go: hex, binary, octal or decimal. A single underscore may precede any digit but the first. */
const literalPattern = /^(?:0x(?:_?[0-9a-f])+|0b(?:_?[01])+|0o?(?:_?[0-7])+|[1-9](?:_?[0-9])*|0)$/i

/**
 * Returns the value of `text`, or Go's error message. With `base` 0 the prefix selects the base: `0x`, `0b`, and `0o`
 * or `0` for octal. The value must fit in `bits` bits, where 0 means 64.
 */
export function parseUint(text: string, base: number, bits: number): bigint | string {
  const error = (reason: string): string => `strconv.ParseUint: parsing ${JSON.stringify(text)}: ${reason}`
  if (!Number.isInteger(base) || base < 0 || base === 1 || base > 36) return error(`invalid base ${base}`)
  if (!Number.isInteger(bits) || bits < 0 || bits > 64) return error(`invalid bit size ${bits}`)
  const value = base === 0 ? parseLiteral(text) : parseDigits(text, base)
  if (value === undefined) return error('invalid syntax')
  return value < 1n << BigInt(bits || 64) ? value : error('value out of range')
}

function parseLiteral(text: string): bigint | undefined {
  return literalPattern.test(text) ? BigInt(text.replaceAll('_', '').replace(/^0(?=[0-7])/, '0o')) : undefined
}

function parseDigits(text: string, base: number): bigint | undefined {
  const digits = Array.from(text, (character) => Number.parseInt(character, base))
  if (digits.length === 0 || digits.some(Number.isNaN)) return undefined
  return digits.reduce((value, digit) => value * BigInt(base) + BigInt(digit), 0n)
}
