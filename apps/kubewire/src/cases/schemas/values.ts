// The values of scenarios. Early releases did not check their types, so stored files spell them in several ways. Each
// spelling that has one meaning is read as that: `'2'` is 2, `[GET]` is GET, and `shop` is [shop] where a list is expected.

import { isMapping, mappingOf, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'

/** A schema that first rewrites its input. Editors and error messages still name the usual spelling. */
function respelt<T>(
  respell: (value: unknown) => unknown,
  schema: v.GenericSchema<unknown, T>,
): v.GenericSchema<unknown, T> {
  return v.pipe(v.unknown(), v.transform(respell), schema)
}

function isScalar(value: unknown): boolean {
  return ['string', 'number', 'boolean'].includes(typeof value)
}

/** The text of a scalar, also of one that is alone in a list. */
function textIn(value: unknown): string | undefined {
  const [only] = Array.isArray(value) && value.length === 1 ? value : [value]
  return isScalar(only) ? String(only) : undefined
}

function asNumber(value: unknown): unknown {
  const written = textIn(value)?.trim() ?? ''
  return /^[+-]?\d+(?:\.\d+)?$/.test(written) ? Number(written) : value
}

function asFlag(value: unknown): unknown {
  const written = textIn(value) ?? ''
  if (/^(?:true|yes|on|1)$/i.test(written)) return true
  return /^(?:false|no|off|0)$/i.test(written) ? false : value
}

export const text = respelt((value) => textIn(value) ?? value, v.string())
export const flag = respelt(asFlag, v.boolean())
export const number = respelt(asNumber, v.number())
export const count = v.pipe(number, v.integer())

/** One of some lower-case words, in any case. */
export function word<const Words extends readonly string[]>(words: Words): v.GenericSchema<unknown, Words[number]> {
  return respelt((value) => textIn(value)?.toLowerCase() ?? value, v.picklist(words))
}

/** A list of scalars. */
export function listOf<T>(item: v.GenericSchema<unknown, T>): v.GenericSchema<unknown, readonly T[]> {
  const asList = (value: unknown): unknown => {
    if (value === '' || (isMapping(value) && Object.keys(value).length === 0)) return []
    return isScalar(value) ? [value] : value
  }
  return respelt(asList, sequenceOf(item))
}

export const texts = listOf(text)

/** Headers, variables and the like. The items of a list are joined with commas. */
export const textsByName = respelt(
  (value) => (Array.isArray(value) && value.length === 0 ? {} : value),
  mappingOf(respelt((value) => (Array.isArray(value) && value.every(isScalar) ? value.join() : value), text)),
)
