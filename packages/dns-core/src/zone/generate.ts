// Expands BIND's zone-file directive `$GENERATE RANGE TEMPLATE` into record lines. For example,
// `$GENERATE 1-2 host$ A 10.0.0.$` gives `host1 A 10.0.0.1` and `host2 A 10.0.0.2`. The directive is parsed as in
// miekg/dns, the DNS library of CoreDNS.

/** The generated lines, or an error and the token that caused it. */
export type GeneratedLines = { readonly lines: readonly string[] } | { readonly error: string; readonly token: string }

/** The maximum number of steps in a range. */
const maxSteps = 65_535
/** The largest START or STOP: that of a signed 64-bit integer. */
const maxNumber = 2n ** 63n - 1n

/**
 * Fills in the template for each number of `START-STOP[/STEP]`. `$` is the number, and `${OFFSET,WIDTH,BASE}` offsets
 * and formats it.
 */
export function generateLines(range: string, template: string): GeneratedLines {
  const [span = '', stepText = '1'] = range.split('/')
  const fail = (error: string): GeneratedLines => ({ error: `bad ${error} in $GENERATE range`, token: range })
  if (!/^[0-9]+$/.test(stepText) || Number(stepText) === 0) return fail('step')
  const [start, stop, extraPart] = span.split('-')
  if (stop === undefined || extraPart !== undefined) return fail('start-stop')
  if (!/^[0-9]+$/.test(start ?? '')) return fail('start')
  if (!/^[0-9]+$/.test(stop)) return fail('stop')
  const [first, last, step] = [BigInt(start ?? ''), BigInt(stop), BigInt(stepText)]
  if (first > maxNumber) return fail('start')
  if (last > maxNumber) return fail('stop')
  if (last < first || (last - first) / step > maxSteps) return fail('range')
  const lines: string[] = []
  for (let at = first; at <= last; at += step) {
    const line = fillTemplate(template, at)
    if (typeof line !== 'string') return line
    lines.push(line)
  }
  return { lines }
}

/**
 * Estimates how many lines the `$GENERATE` directives of a zone file produce, so that the caller can reject a huge zone
 * before expanding it. It counts the steps of each range, which is about one less than its lines.
 */
export function countGenerated(text: string): number {
  let count = 0
  for (const [, start, stop, step = '1'] of text.matchAll(/^[ \t]*\$GENERATE[\s("]+(\d+)-(\d+)(?:\/(\d+))?/gm)) {
    const steps = Math.abs(Number(stop) - Number(start)) / Number(step)
    if (!Number.isNaN(steps)) count += Math.min(steps, maxSteps)
  }
  return count
}

/** Returns the line for one number, or an error for an invalid `${…}` modifier. `\$` and `$$` give a literal `$`. */
function fillTemplate(template: string, value: bigint): string | { readonly error: string; readonly token: string } {
  let failure: { readonly error: string; readonly token: string } | undefined
  // COMPAT: a backslash before any character but `$` or a backslash is dropped together with that character (miekg/dns
  // generate.go).
  const text = template.replaceAll(
    // Matches an escaped `$` or backslash, any other escape, `$$`, or `$` with an optional `{…}` modifier.
    /\\([$\\])|\\.|\$\$|\$(?:\{([^}]*)\})?/gs,
    (whole, escaped: string | undefined, modifier: string | undefined) => {
      if (escaped !== undefined) return escaped
      if (whole.startsWith('\\')) return ''
      if (whole === '$$') return '$'
      if (modifier === undefined) return String(value)
      const filled = fillModifier(modifier, Number(value))
      if (typeof filled === 'string') return filled
      failure = { error: `bad ${filled.error} in $GENERATE`, token: whole }
      return ''
    },
  )
  return failure ?? text
}

const radixByBase: ReadonlyMap<string, number> = new Map(Object.entries({ d: 10, o: 8, x: 16, X: 16 }))

/**
 * Formats a number according to `OFFSET[,WIDTH[,BASE]]`: adds OFFSET, writes the sum in BASE, and pads it with zeros to
 * WIDTH. For example, `1,3,x` turns 9 into `00a`. The sum must be a non-negative signed 32-bit integer.
 */
function fillModifier(modifier: string, value: number): string | { readonly error: string } {
  const [offset = '', width = '0', base = 'd', extraPart] = modifier.split(',')
  if (extraPart !== undefined) return { error: 'modifier' }
  const radix = radixByBase.get(base)
  if (radix === undefined) return { error: 'base' }
  if (!/^-?[0-9]{1,10}$/.test(offset)) return { error: 'offset' }
  if (!/^[0-9]{1,3}$/.test(width) || Number(width) > 255) return { error: 'width' }
  const number = value + Number(offset)
  if (number < 0 || number >= 2 ** 31) return { error: 'offset' }
  const digits = number.toString(radix)
  return (base === 'X' ? digits.toUpperCase() : digits).padStart(Number(width), '0')
}
