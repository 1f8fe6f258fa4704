// Lenient Valibot schemas for the values in scenario files, the YAML tests that `kubewire test` runs. For compatibility
// with existing files, they accept several spellings of a value: `'2'` is 2, `[GET]` is GET, and `shop` is [shop] where
// a list is expected.
//
// A key of a scenario is either a setting, which sets up the test, or an assertion, which states an expected result.
// Some schemas drop empty settings. Dropping an assertion would let a test pass without checking it.
//
// A value is "empty" if it is null, `''`, `[]` or `{}`, and "blank" if it is empty, `false` or `0`. The schemas differ
// in how they read such values:
//
//                            null      ''        []        {}        false, 0
//     presenceFlag           false     false     true      true      false
//     textList               invalid   []        []        []        a list of one
//     item of settingList    dropped   kept      dropped   dropped   kept
//     item, dropBlankItems   dropped   dropped   dropped   dropped   dropped
//     blankAsEmptyMapping    {}        {}        {}        {}        {}

import { isMapping, mapping, mappingOf, scalar, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'

/**
 * Returns a schema that normalizes its input with `normalize` before validating it. The JSON Schema for editors and the
 * error messages still describe the canonical spelling.
 */
export function withNormalizer<T>(
  normalize: (value: unknown) => unknown,
  schema: v.GenericSchema<unknown, T>,
): v.GenericSchema<unknown, T> {
  return v.pipe(v.unknown(), v.transform(normalize), schema)
}

function isScalar(value: unknown): boolean {
  return ['string', 'number', 'boolean'].includes(typeof value)
}

/** Reports whether a value is null, `''`, `[]` or `{}`. */
export function isEmpty(value: unknown): boolean {
  return value === null || value === '' || (typeof value === 'object' && Object.keys(value).length === 0)
}

/** Reports whether a value is a "blank": empty, `false` or `0`. People and templates write these to mean "none". */
export function isBlank(value: unknown): boolean {
  return isEmpty(value) || value === false || value === 0
}

/** Returns a scalar, or the only item of a list of one scalar, as a string. */
function scalarText(value: unknown): string | undefined {
  const unwrapped: unknown = Array.isArray(value) && value.length === 1 ? value[0] : value
  return isScalar(unwrapped) ? String(unwrapped) : undefined
}

function asNumber(value: unknown): unknown {
  const written = scalarText(value)?.trim() ?? ''
  return /^[+-]?\d+(?:\.\d+)?(?:e\d+)?$/i.test(written) ? Number(written) : value
}

function asBoolean(value: unknown): unknown {
  const written = scalarText(value) ?? ''
  if (/^(?:true|yes|on|1)$/i.test(written)) return true
  return /^(?:false|no|off|0)$/i.test(written) ? false : value
}

export const text = withNormalizer((value) => scalarText(value) ?? value, v.string())
export const boolean = withNormalizer(asBoolean, v.boolean())
export const number = withNormalizer(asNumber, v.number())
export const integer = v.pipe(number, v.integer())

/** A boolean that also accepts empty values. `flag: {}` and `flag: []` are true; `flag:` and `flag: ''` are false. */
export const presenceFlag = withNormalizer((value) => {
  if (value === null || value === '') return false
  return isEmpty(value) ? true : value
}, boolean)

/** Returns a schema for one of `words`, ignoring case and surrounding white space. */
export function caseInsensitiveEnum<const Words extends readonly string[]>(
  words: Words,
): v.GenericSchema<unknown, Words[number]> {
  const asKeyword = (value: unknown): unknown => {
    const written = scalarText(value)?.trim().toLowerCase()
    return words.find((word) => word.toLowerCase() === written) ?? value
  }
  return withNormalizer(asKeyword, v.picklist(words))
}

/**
 * Returns a schema for a list of scalars. A single scalar is read as a list of one, and `''` or `{}` as an empty list.
 */
export function scalarListOf<T>(item: v.GenericSchema<unknown, T>): v.GenericSchema<unknown, readonly T[]> {
  const asList = (value: unknown): unknown => {
    if (value === '' || (isMapping(value) && Object.keys(value).length === 0)) return []
    return isScalar(value) ? [value] : value
  }
  return withNormalizer(asList, sequenceOf(item))
}

/** Parses like `text`, but its JSON Schema also allows numbers and booleans, so that editors do not flag them. */
const anyScalar = withNormalizer((value) => scalarText(value) ?? value, scalar)

/** A list of strings. */
export const textList = scalarListOf(anyScalar)

/** Wraps a list schema so that blank items are dropped. */
export function dropBlankItems<T>(list: v.GenericSchema<unknown, T>): v.GenericSchema<unknown, T> {
  return withNormalizer((value) => (Array.isArray(value) ? value.filter((item) => !isBlank(item)) : value), list)
}

/** Like `textList`, for settings: items of null, `[]` and `{}` are dropped. An empty string is kept. */
export const settingList = withNormalizer(
  (value) => (Array.isArray(value) ? value.filter((item) => item === '' || !isEmpty(item)) : value),
  textList,
)

/** Wraps the schema of a mapping without required keys, so that a blank is read as `{}`. */
export function blankAsEmptyMapping<T>(schema: v.GenericSchema<unknown, T>): v.GenericSchema<unknown, T> {
  return withNormalizer((value) => (isBlank(value) ? {} : value), schema)
}

/** Wraps the schema of a mapping so that keys that are absent or blank get their value from `defaults`. */
export function withDefaults<T>(defaults: object, schema: v.GenericSchema<unknown, T>): v.GenericSchema<unknown, T> {
  const applyDefaults = (value: unknown): unknown => {
    if (!isMapping(value)) return value
    const missing = Object.entries(defaults).filter(([key]) => isBlank(value[key] ?? null))
    return { ...value, ...Object.fromEntries(missing) }
  }
  return withNormalizer(applyDefaults, schema)
}

type Entries = Record<string, v.GenericSchema>

/**
 * Returns the schema of a mapping that drops an optional key whose value is blank and not valid for that key. For
 * example, `scheme: ''` is dropped, but `body: ''` is kept.
 *
 * Keys listed in `assertionKeys` are never dropped, because a dropped assertion would pass unnoticed.
 */
export function lenientMapping<const RequiredKeys extends Entries, const Optional extends Entries>(
  required: RequiredKeys,
  optional: Optional,
  { assertionKeys = [] }: { readonly assertionKeys?: readonly string[] } = {},
): ReturnType<typeof mapping<RequiredKeys, Optional>> {
  const droppableSchemas = new Map(Object.entries(optional).filter(([key]) => !assertionKeys.includes(key)))
  const isKept = ([key, value]: [string, unknown]): boolean => {
    const schema = droppableSchemas.get(key)
    return schema === undefined || !isBlank(value) || v.is(schema, value)
  }
  return withNormalizer(
    (value) => (isMapping(value) ? Object.fromEntries(Object.entries(value).filter(isKept)) : value),
    mapping(required, optional),
  )
}

/** A mapping of names to strings, such as headers or variables. A list value is joined with commas. */
export const textsByName = withNormalizer(
  (value) => (Array.isArray(value) && value.length === 0 ? {} : value),
  mappingOf(
    withNormalizer((value) => (Array.isArray(value) && value.every(isScalar) ? value.join() : value), anyScalar),
  ),
)

/** Like `textsByName`, for settings rather than assertions: a name whose value is null is dropped. */
export const settingsByName = withNormalizer(
  (value) =>
    isMapping(value) ? Object.fromEntries(Object.entries(value).filter(([, entry]) => entry !== null)) : value,
  textsByName,
)
