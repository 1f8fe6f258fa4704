// Validates Kubewire's own YAML files, such as kubewire.yaml, with the valibot library. It provides the building blocks
// of their schemas, and errors that name the file, the line and the expected type. The message of each schema is a
// phrase such as "a list", which is printed as "expected a list, found …".

import { InputError } from '@kubewire/analysis'
import { quoteFound } from '@kubewire/kube-model'
import { printCasePath } from '@kubewire/kube-model/cases'
import { type FieldPath, parseYaml, type YamlDocument } from '@kubewire/kube-model/manifest'
import * as v from 'valibot'
import { readFileText } from './read-file.ts'

/** Reports whether a value is a YAML mapping. valibot's object schemas alone would also accept an array. */
export function isMapping(value: unknown): value is { readonly [key: string]: unknown } {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

type Output<Entries extends v.ObjectEntries> = { readonly [Key in keyof Entries]: v.InferOutput<Entries[Key]> }

/**
 * Returns the schema of a mapping with these keys and no others. An optional key whose value is null counts as absent,
 * unless `rejectsNull` is set.
 */
export function mapping<
  const RequiredEntries extends Record<string, v.GenericSchema>,
  const Optional extends Record<string, v.GenericSchema>,
>(
  required: RequiredEntries,
  optional: Optional,
  { rejectsNull = false } = {},
): v.GenericSchema<unknown, Output<RequiredEntries> & Partial<Output<Optional>>> {
  const entries = {
    ...required,
    ...Object.fromEntries(Object.entries(optional).map(([key, schema]) => [key, v.exactOptional(schema)])),
  }
  const keys = Object.keys(entries).join(', ')
  const countsAsAbsent = (key: string, value: unknown): boolean => {
    if (rejectsNull) return false
    return value === null && Object.hasOwn(optional, key)
  }
  const schema: v.GenericSchema = v.pipe(
    v.custom<object>(isMapping, `a mapping with ${keys}`),
    v.transform((value) =>
      Object.fromEntries(Object.entries(value).filter(([key, field]) => !countsAsAbsent(key, field))),
    ),
    // An unknown key fails the `never` schema, and a missing one gives "expected this key".
    v.objectWithRest(entries, v.never(`one of ${keys}`), 'this key'),
  )
  // The cast restores the key types that `Object.fromEntries` loses.
  return schema as v.GenericSchema<unknown, Output<RequiredEntries> & Partial<Output<Optional>>>
}

/** Returns the schema of a mapping with arbitrary keys. */
export function mappingOf<T>(
  value: v.GenericSchema<unknown, T>,
  key: v.GenericSchema<string> = v.string(),
): v.GenericSchema<unknown, { readonly [key: string]: T }> {
  return v.pipe(v.custom<Record<string, unknown>>(isMapping, 'a mapping'), v.record(v.pipe(v.string(), key), value))
}

/** Returns the schema of a list, whose error message says "a list". */
export function sequenceOf<T>(item: v.GenericSchema<unknown, T>): v.GenericSchema<unknown, readonly T[]> {
  return v.array(item, 'a list')
}

/** A string. Numbers and booleans are converted, because YAML reads unquoted text such as `80` that way. */
export const scalar: v.GenericSchema<unknown, string> = v.pipe(
  v.union([v.string(), v.number(), v.boolean()], 'a string'),
  v.transform((value) => String(value)),
)

/** A validation error at a path in the document. */
export interface SchemaError {
  readonly path: FieldPath
  readonly message: string
}

/** Validates a value. Returns the typed result, or all validation errors as `errors`. */
export function decodeValue<T>(
  schema: v.GenericSchema<unknown, T>,
  value: unknown,
): { readonly value: T } | { readonly errors: readonly SchemaError[] } {
  const result = v.safeParse(schema, value, {
    abortPipeEarly: true,
    message: ({ type, expected }) => typeNames[type] ?? expected ?? type,
  })
  return result.success
    ? { value: result.output }
    : { errors: result.issues.flatMap((issue) => schemaErrorsOf(issue, [])) }
}

/** The phrases for valibot's types, used if a schema has no message of its own. */
const typeNames: { readonly [type: string]: string } = {
  string: 'a string',
  number: 'a number',
  integer: 'a whole number',
  boolean: 'true or false',
}

function schemaErrorsOf(issue: v.BaseIssue<unknown>, parentPath: FieldPath): readonly SchemaError[] {
  const path = [...parentPath, ...(issue.path ?? []).map(({ key }) => (typeof key === 'number' ? key : String(key)))]
  // A union has inner issues for its alternatives. One with a `path` is about a nested value, so that alternative had
  // the right outer type, such as a list, and is probably the one that was meant. Report only those issues.
  const inner = issue.issues?.filter((innerIssue) => innerIssue.path !== undefined) ?? []
  if (inner.length > 0) return inner.flatMap((innerIssue) => schemaErrorsOf(innerIssue, path))
  // The type `never` marks an unknown key, so show the key rather than its value.
  const found = issue.type === 'never' ? path.at(-1) : issue.input
  return [{ path, message: `expected ${issue.message}, found ${describeValue(found)}` }]
}

function describeValue(value: unknown): string {
  if (Array.isArray(value)) return 'a list'
  if (isMapping(value)) return `{${Object.keys(value).slice(0, 8).join(', ')}}`
  return typeof value === 'string' ? quoteFound(value) : String(value ?? 'nothing')
}

/** Formats a validation error, such as `a.yaml:4: queries[0].expect: expected …`. */
export function printSchemaError(file: string, { lineOf }: YamlDocument, { path, message }: SchemaError): string {
  return `${file}:${lineOf(path)}: ${path.length === 0 ? '' : `${printCasePath(path)}: `}${message}`
}

/**
 * Reads and validates a YAML file. `check` runs further checks on a value that matches the schema.
 *
 * @throws InputError when the file cannot be read or is invalid; the message lists every error
 */
export function readYamlFile<T>(
  schema: v.GenericSchema<unknown, T>,
  file: string,
  check: (value: T) => readonly SchemaError[] = () => [],
): T {
  const parsed = parseYaml(readFileText(file))
  if ('error' in parsed) throw new InputError(`${file}:${parsed.line}: expected YAML: ${parsed.error}`)
  const decoded = decodeValue(schema, parsed.value)
  const toInputError = (errors: readonly SchemaError[]): InputError =>
    new InputError(errors.map((error) => printSchemaError(file, parsed, error)).join('; '))
  if (!('value' in decoded)) throw toInputError(decoded.errors)
  const errors = check(decoded.value)
  if (errors.length > 0) throw toInputError(errors)
  return decoded.value
}
