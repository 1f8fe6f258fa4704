// Parses fault injection rules for `--fault` and `POST /__faults`, from text such as
// `stall,verb=watch,resource=services,after=5s` or from JSON.

import { parseGoDuration } from '@kubewire/kube-model'
import type { JsonObject } from '@kubewire/kube-model/internal/api'
import { type FaultKind, isFaultKind } from './fault-kinds.ts'
import type { FaultRule } from './faults.ts'

const stringOptions = ['verb', 'resource', 'name', 'userAgent', 'body']
const numberOptions = ['skip', 'times', 'frames', 'status', 'retryAfter', 'chunk']
/** Maps each duration option of the text form to its `FaultRule` field, which is in milliseconds. */
const durations: { readonly [key: string]: string } = { after: 'afterMs', every: 'everyMs', down: 'downMs' }

/** Parses a rule such as `stall,verb=watch,after=5s`. The error names the first invalid part. */
export function parseFault(text: string): { readonly rule: FaultRule } | { readonly error: string } {
  const [kind = '', ...pairs] = text.split(',').map((part) => part.trim())
  const fields: JsonObject = {}
  for (const pair of pairs) {
    const at = pair.indexOf('=')
    if (at < 0) return { error: `expected key=value, got ${JSON.stringify(pair)}` }
    fields[pair.slice(0, at)] = pair.slice(at + 1)
  }
  return faultOf({ kind, ...fields })
}

/** Parses a rule from an object whose values are strings or numbers. */
export function faultOf(given: JsonObject): { readonly rule: FaultRule } | { readonly error: string } {
  const { kind, ...rest } = given
  if (typeof kind !== 'string' || !isFaultKind(kind)) return { error: `unknown fault ${JSON.stringify(kind)}` }
  const rule: { kind: FaultKind; [key: string]: string | number } = { kind }
  for (const [key, value] of Object.entries(rest)) {
    const option = parseOption(key, String(value), kind)
    if (option === undefined) return { error: `${kind}: invalid option ${JSON.stringify(`${key}=${String(value)}`)}` }
    rule[option.field] = option.value
  }
  return { rule }
}

/** Returns the `FaultRule` field and value for one option, or `undefined` if the option is invalid. */
function parseOption(
  key: string,
  value: string,
  kind: FaultKind,
): { readonly field: string; readonly value: string | number } | undefined {
  if (stringOptions.includes(key)) return { field: key, value }
  // `by` is a number of versions for `rollback`, and otherwise a duration. Keys such as `afterMs` take plain
  // milliseconds.
  const isNumber = numberOptions.includes(key) || (key === 'by' && kind === 'rollback') || key.endsWith('Ms')
  if (isNumber) return /^[0-9]+$/.test(value) ? { field: key, value: Number(value) } : undefined
  const field = key === 'by' ? 'by' : durations[key]
  if (field === undefined) return undefined
  const ms = parseGoDuration(value)
  return ms === undefined ? undefined : { field, value: ms }
}
