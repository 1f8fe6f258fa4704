// Parses the two kinds of value that occur throughout a zone file: TTLs and domain names. They are read for a record's
// leading fields, for its data, and for directives such as `$TTL` and `$ORIGIN`.

import { absoluteName, isValidName, type Name } from '../message/name.ts'

/** Parses a TTL such as `3600` or `1h30m` into seconds. Returns `undefined` if it is invalid or exceeds 32 bits. */
export function parseTtl(text: string): number | undefined {
  const seconds = /^[0-9]+$/.test(text) ? Number(text) : parseTtlWithUnits(text)
  return seconds === undefined || seconds > 0xffff_ffff ? undefined : seconds
}

function parseTtlWithUnits(text: string): number | undefined {
  if (!/^(?:[0-9]+[smhdwSMHDW])+$/.test(text)) return undefined
  const units: { readonly [unit: string]: number } = { s: 1, m: 60, h: 3600, d: 86400, w: 604800 }
  let seconds = 0
  for (const [, digits, unit] of text.matchAll(/([0-9]+)([a-z])/gi)) {
    seconds += Number(digits) * (units[(unit ?? '').toLowerCase()] ?? 0)
  }
  return seconds
}

/**
 * Resolves a zone-file name against `origin`. In `example.org.`, `www` gives `www.example.org.`, and `@` gives the
 * origin itself. Returns `undefined` if the name is invalid.
 */
export function resolveAgainstOrigin(text: string, origin: Name): Name | undefined {
  if (text === '') return undefined
  if (text === '@') return origin
  if (text === '.') return '.'
  // Reject a trailing backslash, which would escape the dot that is appended.
  if (/(?<!\\)(?:\\\\)*\\$/.test(text)) return undefined
  // Reject unescaped whitespace, quotes, parentheses and semicolons, which can get here inside a quoted token.
  if (/(?<!\\)(?:\\\\)*[\s"();]/.test(text)) return undefined
  const isAbsolute = absoluteName(text) === text
  const suffix = origin === '.' ? '.' : `.${origin}`
  const name = isAbsolute ? text : text + suffix
  return isValidName(name) ? name : undefined
}
