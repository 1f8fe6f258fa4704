// Parses the rules that make the API server misbehave on purpose, for testing clients. A rule comes from the `--fault`
// flag or from `POST /__faults`, as JSON or as text. For example, `stall,verb=watch,resource=services,after=5s` names
// the fault (`stall`), the requests that it affects (watches of Services) and when it starts.

import { parseGoDuration } from '@kubewire/kube-model'
import type { JsonObject } from '@kubewire/kube-model/internal/api'
import { type FaultKind, isFaultKind } from './fault-kinds.ts'
import type { FaultRule } from './faults.ts'

// These options set the `FaultRule` field of the same name, where their meaning is documented.
const stringOptions = ['verb', 'resource', 'name', 'userAgent', 'body']
const numberOptions = ['skip', 'times', 'frames', 'status', 'retryAfter', 'chunk']
/** Maps each option that takes a Go duration, such as `5s`, to its `FaultRule` field, which is in milliseconds. */
const durationFieldsByOption: { readonly [key: string]: string } = {
  after: 'afterMs',
  every: 'everyMs',
  down: 'downMs',
}

/** Parses a rule such as `stall,verb=watch,after=5s`. The error names one invalid part. */
export function parseFault(text: string): { readonly rule: FaultRule } | { readonly error: string } {
  const [kind = '', ...pairs] = text.split(',').map((part) => part.trim())
  const fields: JsonObject = {}
  for (const pair of pairs) {
    const at = pair.indexOf('=')
    if (at < 0) return { error: `expected key=value, got ${JSON.stringify(pair)}` }
    fields[pair.slice(0, at)] = pair.slice(at + 1)
  }
  return parseFaultObject({ kind, ...fields })
}

/** Parses a rule from an object such as `{ kind: 'stall', after: '5s' }`. Option values are converted to text first. */
export function parseFaultObject(fields: JsonObject): { readonly rule: FaultRule } | { readonly error: string } {
  const { kind, ...rest } = fields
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
  // For the `rollback` fault, `by` is the number of resourceVersions to go back. Otherwise it is a duration, as in
  // `clockSkew,by=5s`. Any key that ends in `Ms` takes plain milliseconds, so `afterMs=5000` equals `after=5s`.
  const isNumber = numberOptions.includes(key) || (key === 'by' && kind === 'rollback') || key.endsWith('Ms')
  if (isNumber) return /^[0-9]+$/.test(value) ? { field: key, value: Number(value) } : undefined
  const field = key === 'by' ? 'by' : durationFieldsByOption[key]
  if (field === undefined) return undefined
  const ms = parseGoDuration(value)
  return ms === undefined ? undefined : { field, value: ms }
}
