// Helpers that many plugins share for their Corefile arguments: zones, `fallthrough`, paths, integers and durations.
// CoreDNS prints the errors of Go's parsers for invalid integers and durations, so those messages are reproduced here.
//
// Integers and durations each have three parsers, which differ in how they report an invalid argument:
// - `…Argument` reports it through `input`, with its position in the Corefile.
// - `plain…` reports it through `input`, without a position.
// - `parse…OrError` returns the message, so that a plugin can word the error itself.
// The first two return `undefined` for an invalid or missing argument.

import { parseGoDuration } from '@kubewire/kube-model'
import type { ConfigureInput } from '../../chain/plugin-definition.ts'
import type { Directive, DirectiveToken } from '../../corefile/directive.ts'
import { parseZones } from '../../corefile/zones.ts'
import { foldName, isUnder, type Name } from '../../message/name.ts'

/** Returns the zones in `args`, or the server block's zones if there are no arguments. */
export function zonesOrBlock(input: ConfigureInput, args: readonly DirectiveToken[]): readonly Name[] {
  return args.length === 0 ? input.block.zones : zoneList(args)
}

/** Parses arguments as zones. COMPAT: an invalid zone is silently ignored (CoreDNS plugin/normalize.go). */
export function zoneList(args: readonly DirectiveToken[]): readonly Name[] {
  return args.flatMap((arg) => parseZones(arg.text) ?? [])
}

/**
 * Resolves a relative path against `root`, the server block's base directory. If `root` is empty, the path stays
 * relative to the working directory.
 */
export function pathAtRoot(root: string, path: string): string {
  return path.startsWith('/') || root === '' ? path : `${root}/${path}`
}

/**
 * Returns the zones of a `fallthrough` line, or the root zone if it has no arguments. Unknown names in these zones go
 * to the next plugin.
 */
export function fallthroughZones(line: Directive): readonly Name[] {
  return line.args.length === 0 ? ['.'] : zoneList(line.args)
}

/** Reports whether a name is in one of the `fallthrough` zones. */
export function fallsThrough(zones: readonly Name[], name: Name): boolean {
  return zones.some((zone) => isUnder(zone, foldName(name)))
}

/** Parses an optional integer argument. An invalid one is reported with Go's error message. */
export function integerArgument(input: ConfigureInput, token: DirectiveToken | undefined): number | undefined {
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
export function durationArgument(input: ConfigureInput, token: DirectiveToken | undefined): number | undefined {
  if (token === undefined) return undefined
  const parsed = parseDurationOrError(token.text)
  if (typeof parsed === 'number') return parsed
  input.fail(parsed, token)
  return undefined
}

/** Like `durationArgument`, but reports errors without a file position. COMPAT: some CoreDNS plugins omit it. */
export function plainDuration(input: ConfigureInput, token: DirectiveToken | undefined): number | undefined {
  if (token === undefined) return undefined
  const parsed = parseDurationOrError(token.text)
  if (typeof parsed === 'number') return parsed
  input.failPlain(parsed)
  return undefined
}

/**
 * Like `integerArgument`, but reports errors without a file position. `parser` is the Go function that the message
 * names.
 */
export function plainInteger(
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
