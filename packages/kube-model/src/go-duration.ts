// Parses and prints durations in Go's format (time.ParseDuration and Duration.String), which Kubernetes flags and
// fields use.

const unitMs: { readonly [unit: string]: number } = {
  ns: 1e-6,
  us: 1e-3,
  // Go accepts both the micro sign (U+00B5) and the Greek letter mu (U+03BC), which look alike.
  µs: 1e-3,
  μs: 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
}

/**
 * Parses a Go duration such as `1h30m`, `250ms` or `0` into milliseconds, as `time.ParseDuration` does. Returns
 * `undefined` if it is invalid.
 */
export function parseGoDuration(text: string): number | undefined {
  const [, sign, body = ''] = /^([+-]?)(.*)$/s.exec(text) ?? []
  if (body === '0') return 0
  // The body is one or more numbers, each with a unit. Both forms of µ are escaped to save memory: if a regex put a
  // literal Greek mu into the bundled program, V8 would store the whole bundle with two bytes per character.
  if (!/^(?:(?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:ns|us|\u00b5s|\u03bcs|ms|s|m|h))+$/.test(body)) return undefined
  let ms = 0
  for (const [, digits, unit] of body.matchAll(/([0-9]*\.?[0-9]*)(ns|us|\u00b5s|\u03bcs|ms|s|m|h)/g)) {
    ms += Number(digits) * (unitMs[unit ?? ''] ?? Number.NaN)
  }
  // The test for 0 avoids returning a negative zero for `-0s`.
  return sign === '-' && ms !== 0 ? -ms : ms
}

/** Prints milliseconds as Go's `Duration.String` does, such as `1h30m0s`, `1.5s`, `250ms` or `0s`. */
export function printGoDuration(ms: number): string {
  if (ms === 0) return '0s'
  if (ms < 0) return `-${printGoDuration(-ms)}`
  if (ms < 1e-3) return `${printDecimal(ms * 1e6)}ns`
  if (ms < 1) return `${printDecimal(ms * 1e3)}µs`
  if (ms < 1000) return `${printDecimal(ms)}ms`
  const hours = Math.floor(ms / 3_600_000)
  const minutes = Math.floor(ms / 60_000) % 60
  const seconds = `${printDecimal((ms % 60_000) / 1000)}s`
  if (hours > 0) return `${hours}h${minutes}m${seconds}`
  return minutes > 0 ? `${minutes}m${seconds}` : seconds
}

/** Prints a number with at most nine decimals, and without trailing zeros. */
function printDecimal(value: number): string {
  return value.toFixed(9).replace(/\.?0+$/, '')
}
