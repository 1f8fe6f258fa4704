// Validates and normalizes the strings that have a format, base64 and timestamps, for decode-json.ts. Invalid text
// throws a `DecodeError` with the message that kube-apiserver gives.

import { DecodeError } from './decode-errors.ts'

/** Checks the characters and length of base64 text, and returns it still encoded, without line breaks. */
export function normalizeBase64(text: string): string {
  const bad = /[^A-Za-z0-9+/=\r\n]/.exec(text)
  const length = text.replaceAll(/[\r\n]/g, '').length
  if (bad || length % 4 !== 0) throw new DecodeError(`illegal base64 data at input byte ${bad?.index ?? length}`)
  return text.replaceAll(/[\r\n]/g, '')
}

// Truncates a timestamp to seconds and converts it to UTC (apimachinery `metav1.Time`).
export function decodeTime(text: string): string | null {
  if (text === 'null') return null
  const ms = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/.test(text) ? Date.parse(text) : Number.NaN
  if (Number.isNaN(ms)) {
    // Go spells a time format as an example date, in which `2006` is the year. This is RFC 3339.
    const layout = '2006-01-02T15:04:05Z07:00'
    throw new DecodeError(
      `parsing time ${JSON.stringify(text)} as "${layout}": cannot parse ${JSON.stringify(text)} as "2006"`,
    )
  }
  return `${new Date(ms).toISOString().slice(0, 19)}Z`
}

// COMPAT: exactly six fractional digits are required (apimachinery `metav1.MicroTime`, layout RFC3339Micro).
export function decodeMicroTime(text: string): string {
  const match = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)\.(\d{6})(Z|[+-]\d\d:\d\d)$/.exec(text)
  const ms = match ? Date.parse(`${match[1]}${match[3]}`) : Number.NaN
  if (!match || Number.isNaN(ms)) {
    // The message quotes what follows the 19 characters of `YYYY-MM-DDThh:mm:ss`.
    const rest = text.slice(19)
    const layout = '2006-01-02T15:04:05.000000Z07:00'
    throw new DecodeError(
      `parsing time ${JSON.stringify(text)} as "${layout}": cannot parse ${JSON.stringify(rest)} as ".000000"`,
    )
  }
  return `${new Date(ms).toISOString().slice(0, 19)}.${match[2]}Z`
}
