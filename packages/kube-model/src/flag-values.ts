// Parses the value of a command-line flag. The daemons replace Go programs (CoreDNS, kube-proxy, ingress-nginx), so the
// syntax and the error messages are modelled on Go's `flag` package and on the pflag library that Kubernetes uses.

import { parseGoDuration } from './go-duration.ts'

/** Maps each kind of flag to the type of its value. Durations are in milliseconds. */
export interface FlagValue {
  readonly string: string
  readonly bool: boolean
  readonly int: number
  readonly float: number
  readonly duration: number
  /** Comma-separated; a repeated flag adds to the list (pflag `stringSlice`). */
  readonly list: readonly string[]
  /** Each use of the flag adds one value, which is not split at commas (pflag `stringArray`). */
  readonly array: readonly string[]
  /** Written as `a=b,c=d`; a repeated flag adds to the map (`mapStringString` in k8s.io/component-base). */
  readonly map: { readonly [key: string]: string }
}

/** Either the parsed value or an error message. */
export interface ParsedFlagValue {
  readonly value?: unknown
  readonly error?: string
}

/** The parser for each kind of flag. `previousValue` is the value from an earlier use of the same flag, if any. */
export const flagParsers: {
  readonly [K in keyof FlagValue]: (text: string, previousValue: unknown) => ParsedFlagValue
} = {
  string: (text) => ({ value: text }),
  bool: (text) => {
    // The spellings that Go's `strconv.ParseBool` accepts.
    if (['1', 't', 'T', 'true', 'TRUE', 'True'].includes(text)) return { value: true }
    if (['0', 'f', 'F', 'false', 'FALSE', 'False'].includes(text)) return { value: false }
    return { error: `strconv.ParseBool: parsing ${JSON.stringify(text)}: invalid syntax` }
  },
  int: (text) => {
    // Decimal, `0x`, `0o` or `0b` notation. Unlike in Go, a leading zero alone does not mean octal: `010` is 10.
    const isNumber = /^[+-]?(?:[0-9]+|0[xX][0-9a-fA-F]+|0[oO][0-7]+|0[bB][01]+)$/.test(text)
    // `Number` rejects a sign before a base prefix.
    const magnitude = Number(text.replace(/^[+-]/, ''))
    const value = text.startsWith('-') ? -magnitude : magnitude
    if (isNumber && Number.isSafeInteger(value)) return { value }
    return { error: `strconv.ParseInt: parsing ${JSON.stringify(text)}: invalid syntax` }
  },
  float: (text) => {
    const value = Number(text)
    // `Number` ignores surrounding whitespace and reads an empty string as 0, whereas Go rejects both.
    if (text.trim() === text && text !== '' && !Number.isNaN(value)) return { value }
    return { error: `strconv.ParseFloat: parsing ${JSON.stringify(text)}: invalid syntax` }
  },
  duration: (text) => {
    const value = parseGoDuration(text)
    if (value !== undefined) return { value }
    const hint = /^[0-9.]+$/.test(text) ? 'missing unit in' : 'invalid'
    return { error: `time: ${hint} duration ${JSON.stringify(text)}` }
  },
  list: (text, previousValue) => ({
    value: [...((previousValue as readonly string[] | undefined) ?? []), ...(text === '' ? [] : text.split(','))],
  }),
  array: (text, previousValue) => ({ value: [...((previousValue as readonly string[] | undefined) ?? []), text] }),
  map: (text, previousValue) => {
    const map: Record<string, string> = { ...((previousValue as Record<string, string> | undefined) ?? {}) }
    for (const pair of text.split(',').filter((part) => part.trim() !== '')) {
      const equals = pair.indexOf('=')
      if (equals < 0) return { error: `malformed pair, expect string=string` }
      map[pair.slice(0, equals).trim()] = pair.slice(equals + 1).trim()
    }
    return { value: map }
  },
}
