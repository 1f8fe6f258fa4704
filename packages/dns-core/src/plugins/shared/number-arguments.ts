// Parses the integer and duration arguments of plugins in a Corefile. CoreDNS prints the errors of Go's parsers for
// invalid ones, so those messages are reproduced here.
//
// Integers and durations each have three parsers, which differ in how they report an invalid argument:
// - `read…Argument` reports it through `input`, with its position in the Corefile.
// - `read…WithoutPosition` reports it through `input`, without a position.
// - `parse…OrError` returns the message, so that a plugin can word the error itself.
// The first two return `undefined` for an invalid or missing argument.

import { parseGoDuration } from '@kubewire/kube-model'
import type { ConfigureInput } from '../../chain/plugin-definition.ts'
import type { DirectiveToken } from '../../corefile/directive.ts'

/** Parses an optional integer argument. An invalid one is reported with Go's error message. */
export function readIntegerArgument(input: ConfigureInput, token: DirectiveToken | undefined): number | undefined {
  if (token === undefined) return undefined
  const parsed = parseIntegerOrError(token.text, 'Atoi')
  if (typeof parsed === 'number') return parsed
  input.fail(parsed, token)
  return undefined
}

/** Formats a Go parse error, such as `strconv.Atoi: parsing "x": invalid syntax`. */
export function goSyntaxError(parser: string, text: string): string {
  return `strconv.${parser}: parsing ${JSON.stringify(text)}: invalid syntax`
}

/** Parses an optional duration argument into milliseconds. An invalid one is reported with Go's error message. */
export function readDurationArgument(input: ConfigureInput, token: DirectiveToken | undefined): number | undefined {
  if (token === undefined) return undefined
  const parsed = parseDurationOrError(token.text)
  if (typeof parsed === 'number') return parsed
  input.fail(parsed, token)
  return undefined
}

/** Like `readDurationArgument`, but reports errors without a file position. COMPAT: some CoreDNS plugins omit it. */
export function readDurationWithoutPosition(
  input: ConfigureInput,
  token: DirectiveToken | undefined,
): number | undefined {
  if (token === undefined) return undefined
  const parsed = parseDurationOrError(token.text)
  if (typeof parsed === 'number') return parsed
  input.failPlain(parsed)
  return undefined
}

/**
 * Like `readIntegerArgument`, but reports errors without a file position. `parser` is the Go function that the message
 * names.
 */
export function readIntegerWithoutPosition(
  input: ConfigureInput,
  token: DirectiveToken | undefined,
  parser: 'Atoi' | 'ParseInt' | 'ParseUint' = 'Atoi',
): number | undefined {
  if (token === undefined) return undefined
  const parsed = parseIntegerOrError(token.text, parser)
  if (typeof parsed === 'number') return parsed
  input.failPlain(parsed)
  return undefined
}

/**
 * Parses a decimal integer like the function `parser` of Go's strconv, and returns the number or Go's error message.
 * The magnitude must be below 2^bits for `ParseUint`, and below 2^(bits-1) for the two signed parsers.
 */
export function parseIntegerOrError(
  text: string,
  parser: 'Atoi' | 'ParseInt' | 'ParseUint',
  bits = 64,
): number | string {
  const pattern = parser === 'ParseUint' ? /^[0-9]+$/ : /^[+-]?[0-9]+$/
  if (!pattern.test(text)) return goSyntaxError(parser, text)
  const limit = parser === 'ParseUint' ? 2 ** bits : 2 ** (bits - 1)
  if (Math.abs(Number(text)) >= limit) return `strconv.${parser}: parsing ${JSON.stringify(text)}: value out of range`
  return Number(text)
}

/** Parses a Go duration such as `1m30s`. Returns milliseconds, or Go's error message. */
export function parseDurationOrError(text: string): number | string {
  const ms = parseGoDuration(text)
  if (ms !== undefined) return ms
  // A bare number such as `30` lacks a unit. If it overflows 63 bits, however, Go reports it as invalid instead.
  return /^[+-]?[0-9.]+$/.test(text) && Math.abs(Number(text)) < 2 ** 63
    ? `time: missing unit in duration ${JSON.stringify(text)}`
    : `time: invalid duration ${JSON.stringify(text)}`
}
