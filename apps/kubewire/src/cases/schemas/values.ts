// The values of scenarios. Early releases did not check their types, so stored files spell them in several ways. Each
// spelling that has one meaning is read as that: `'2'` is 2, `[GET]` is GET, and `shop` is [shop] where a list is expected.

import { isMapping, mapping, mappingOf, scalar, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'

/** A schema that first rewrites its input. Editors and error messages still name the usual spelling. */
export function respelt<T>(
  respell: (value: unknown) => unknown,
  schema: v.GenericSchema<unknown, T>,
): v.GenericSchema<unknown, T> {
  return v.pipe(v.unknown(), v.transform(respell), schema)
}

function isScalar(value: unknown): boolean {
  return ['string', 'number', 'boolean'].includes(typeof value)
}

/** Whether a value is null, `''`, `[]` or `{}`. */
export function isEmpty(value: unknown): boolean {
  return value === null || value === '' || (typeof value === 'object' && Object.keys(value).length === 0)
}

/** Whether a value is one that people and templates write for "none". */
export function isBlank(value: unknown): boolean {
  return isEmpty(value) || value === false || value === 0
}

/** The text of a scalar, also of one that is alone in a list. */
function textIn(value: unknown): string | undefined {
  const [only] = Array.isArray(value) && value.length === 1 ? value : [value]
  return isScalar(only) ? String(only) : undefined
}

function asNumber(value: unknown): unknown {
  const written = textIn(value)?.trim() ?? ''
  return /^[+-]?\d+(?:\.\d+)?(?:e\d+)?$/i.test(written) ? Number(written) : value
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

/** A flag that `[]` and `{}` turn on, as in `noApiServer: {}`. */
export const presenceFlag = respelt((value) => (isEmpty(value) ? Boolean(value) : value), flag)

/** One of some words, in any case. */
export function word<const Words extends readonly string[]>(words: Words): v.GenericSchema<unknown, Words[number]> {
  const asWord = (value: unknown): unknown => {
    const written = textIn(value)?.trim().toLowerCase()
    return words.find((one) => one.toLowerCase() === written) ?? value
  }
  return respelt(asWord, v.picklist(words))
}

/** A list of scalars. */
export function listOf<T>(item: v.GenericSchema<unknown, T>): v.GenericSchema<unknown, readonly T[]> {
  const asList = (value: unknown): unknown => {
    if (value === '' || (isMapping(value) && Object.keys(value).length === 0)) return []
    return isScalar(value) ? [value] : value
  }
  return respelt(asList, sequenceOf(item))
}

/** The same as `text`, but editors take numbers and booleans for it too. */
const anyScalar = respelt((value) => textIn(value) ?? value, scalar)

export const texts = listOf(anyScalar)

/** A list whose blank items are left out. */
export function withoutBlanks<T>(list: v.GenericSchema<unknown, T>): v.GenericSchema<unknown, T> {
  return respelt((value) => (Array.isArray(value) ? value.filter((item) => !isBlank(item)) : value), list)
}

/** Texts that assert nothing, so that items of null, `[]` and `{}` can be left out. */
export const settingTexts = respelt(
  (value) => (Array.isArray(value) ? value.filter((item) => item === '' || !isEmpty(item)) : value),
  texts,
)

/** A mapping without needed keys, which may be written as a blank. */
export function orBlank<T>(schema: v.GenericSchema<unknown, T>): v.GenericSchema<unknown, T> {
  return respelt((value) => (isBlank(value) ? {} : value), schema)
}

/** A mapping in which these keys have these values when they are absent or blank. */
export function withDefaults<T>(defaults: object, schema: v.GenericSchema<unknown, T>): v.GenericSchema<unknown, T> {
  const complete = (value: unknown): unknown => {
    if (!isMapping(value)) return value
    const missing = Object.entries(defaults).filter(([key]) => isBlank(value[key] ?? null))
    return { ...value, ...Object.fromEntries(missing) }
  }
  return respelt(complete, schema)
}

type Entries = Record<string, v.GenericSchema>

/**
 * A mapping in which an optional key counts as absent when it has a blank that is none of its values: `scheme: ''`, but not
 * `body: ''`. That does not hold for `assertions`, which would then pass unseen.
 */
export function settings<const Needed extends Entries, const Optional extends Entries>(
  needed: Needed,
  optional: Optional,
  { assertions = [] }: { readonly assertions?: readonly string[] } = {},
): ReturnType<typeof mapping<Needed, Optional>> {
  const schemas = new Map(Object.entries(optional).filter(([key]) => !assertions.includes(key)))
  const isSet = ([key, value]: [string, unknown]): boolean => {
    const schema = schemas.get(key)
    return schema === undefined || !isBlank(value) || v.is(schema, value)
  }
  return respelt(
    (value) => (isMapping(value) ? Object.fromEntries(Object.entries(value).filter(isSet)) : value),
    mapping(needed, optional),
  )
}

/** Headers, variables and the like. The items of a list are joined with commas. */
export const textsByName = respelt(
  (value) => (Array.isArray(value) && value.length === 0 ? {} : value),
  mappingOf(respelt((value) => (Array.isArray(value) && value.every(isScalar) ? value.join() : value), anyScalar)),
)

/** The same, where they assert nothing: a name without a value is left out. */
export const settingsByName = respelt(
  (value) => (isMapping(value) ? Object.fromEntries(Object.entries(value).filter(([, one]) => one !== null)) : value),
  textsByName,
)
