// What the schemas of all scenarios share.
import { sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { settings, text, withoutBlanks } from './values.ts'

/** Keys that are not read. */
export const remarks = { note: v.unknown(), beyondOriginal: v.unknown() }

/** A Kubernetes object. What it holds is up to the generators. */
const manifest = v.looseObject(
  { kind: text, metadata: v.looseObject({ name: text }, 'a name') },
  'a Kubernetes object with kind and metadata',
)

/** The keys of every scenario. */
export const fileKeys = {
  ...remarks,
  scenario: v.unknown(),
  about: v.unknown(),
  manifests: v.array(v.string(), 'a list of files and directories'),
  environment: text,
  cluster: withoutBlanks(sequenceOf(manifest)),
}

/** The keys with which a step changes the cluster. */
export const changeKeys = {
  apply: withoutBlanks(sequenceOf(manifest)),
  delete: withoutBlanks(sequenceOf(settings({ kind: text, name: text }, { apiVersion: text, namespace: text }))),
}

/** Whether a value is more than empty lists and mappings. */
export function hasContent(value: unknown): boolean {
  return typeof value === 'object' && value !== null ? Object.values(value).some(hasContent) : value !== undefined
}

/** An assertion, which is an error unless `compares` holds. */
export function assertion<T>(
  schema: v.GenericSchema<unknown, T>,
  compares: (value: T) => boolean = hasContent,
): v.GenericSchema<unknown, T> {
  return v.pipe(schema, v.check(compares, 'something to compare'))
}
