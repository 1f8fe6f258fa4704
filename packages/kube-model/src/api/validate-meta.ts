// Validates the `metadata` that all kinds share, as apimachinery's `validation/objectmeta.go` does. Also exports the
// checks of name formats that other fields use.

import { isLabelKey, isLabelValue } from '../labels.ts'
import type { ApiObject } from './api-object.ts'
import type { FieldError } from './field-error.ts'
import { forbiddenField, invalidValue, requiredField, valueTooLong } from './field-error.ts'
import { textAt } from './json.ts'

/** The properties of a kind that affect validation: its rule for names, and whether it is a custom resource. */
interface KindValidationInfo {
  readonly strategy: { readonly validateName?: (name: string) => string | undefined }
  readonly isCustom: boolean
}

// The error messages follow the API server's wording, including its double spaces.
const invalidSubdomainMessage =
  "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"
const invalidDnsLabelMessage =
  "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')"
const invalidLabelKeyMessage =
  "name part must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for validation is '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]')"
const invalidLabelValueMessage =
  "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', regex used for validation is '(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')"

/** Returns the error message if text is not a valid DNS subdomain, which most object names must be. */
export function subdomainProblem(text: string): string | undefined {
  if (text.length > 253) return 'must be no more than 253 bytes'
  return /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/.test(text)
    ? undefined
    : invalidSubdomainMessage
}

/**
 * Returns the error message if text is not a valid qualified name (`[prefix/]name`), as for label keys and
 * `appProtocol`.
 */
export function qualifiedNameProblem(text: string): string | undefined {
  return isLabelKey(text) ? undefined : invalidLabelKeyMessage
}

/** Returns the error message if text is not a valid DNS label, as for the names of Namespaces, Services and ports. */
export function dnsLabelProblem(text: string): string | undefined {
  if (text.length > 63) return 'must be no more than 63 bytes'
  return /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(text) ? undefined : invalidDnsLabelMessage
}

/** Returns the error message if text is not a valid URL path segment, as for the names of RBAC objects. */
export function pathSegmentProblem(text: string): string | undefined {
  if (text === '.' || text === '..') return `may not be '${text}'`
  const bad = /[/%]/.exec(text)
  return bad ? `may not contain '${bad[0]}'` : undefined
}

/** Validates the metadata of a new object. */
export function validateMeta(object: ApiObject, kind: KindValidationInfo): FieldError[] {
  const { name = '', generateName = '', labels = {}, annotations = {}, finalizers = [] } = object.metadata
  return [
    ...nameErrors(name, generateName, kind),
    ...labelErrors(labels, 'metadata.labels'),
    ...annotationErrors(annotations),
    ...finalizerErrors(finalizers, kind),
    ...ownerReferenceErrors(object),
  ]
}

function nameErrors(name: string, generateName: string, kind: KindValidationInfo): FieldError[] {
  if (name === '') return [requiredField('metadata.name', 'name or generateName is required')]
  const problem = (kind.strategy.validateName ?? subdomainProblem)(name)
  if (problem === undefined) return []
  const nameError = invalidValue('metadata.name', name, problem)
  // The name may have been generated from `generateName`, so the error is reported for that prefix too.
  return generateName === '' ? [nameError] : [invalidValue('metadata.generateName', generateName, problem), nameError]
}

/** Validates label keys and values. `path` is the field to report. */
export function labelErrors(labels: { readonly [key: string]: string }, path: string): FieldError[] {
  const errors: FieldError[] = []
  for (const [key, value] of Object.entries(labels)) {
    if (!isLabelKey(key)) errors.push(invalidValue(path, key, invalidLabelKeyMessage))
    if (value.length > 63) errors.push(invalidValue(path, value, 'must be no more than 63 bytes'))
    else if (!isLabelValue(value)) errors.push(invalidValue(path, value, invalidLabelValueMessage))
  }
  return errors
}

const maxAnnotationBytes = 256 * 1024

function annotationErrors(annotations: { readonly [key: string]: string }): FieldError[] {
  const errors: FieldError[] = []
  let totalBytes = 0
  for (const [key, value] of Object.entries(annotations)) {
    // Annotation keys follow the rule for label keys, except that their prefix may contain upper-case letters.
    if (!isLabelKey(key.toLowerCase())) errors.push(invalidValue('metadata.annotations', key, invalidLabelKeyMessage))
    totalBytes += new TextEncoder().encode(key + value).length
  }
  if (totalBytes > maxAnnotationBytes) errors.push(valueTooLong('metadata.annotations', maxAnnotationBytes))
  return errors
}

// A finalizer has the syntax of a label key. Only built-in kinds also require a standard name or a domain prefix.
function finalizerErrors(finalizers: readonly string[], kind: KindValidationInfo): FieldError[] {
  return finalizers.flatMap((finalizer, i) => {
    const path = `metadata.finalizers[${i}]`
    if (!isLabelKey(finalizer)) return [invalidValue(path, finalizer, invalidLabelKeyMessage)]
    if (kind.isCustom || standardFinalizers.has(finalizer) || finalizer.includes('/')) return []
    return [invalidValue(path, finalizer, 'name is neither a standard finalizer name nor is it fully qualified')]
  })
}

const standardFinalizers = new Set(['kubernetes', 'orphan', 'foregroundDeletion'])

function ownerReferenceErrors({ metadata }: ApiObject): FieldError[] {
  return (metadata.ownerReferences ?? []).flatMap((owner, i) => {
    const path = `metadata.ownerReferences[${i}]`
    return ['apiVersion', 'kind', 'name', 'uid']
      .filter((key) => textAt(owner, key) === '')
      .map((key) => requiredField(`${path}.${key}`, 'must not be empty'))
  })
}

/**
 * Validates the metadata of an updated object. In addition to `validateMeta`, it forbids adding finalizers during
 * deletion.
 */
export function validateMetaUpdate(object: ApiObject, old: ApiObject, kind: KindValidationInfo): FieldError[] {
  const errors: FieldError[] = []
  const before = old.metadata.finalizers ?? []
  const added = (object.metadata.finalizers ?? []).filter((finalizer) => !before.includes(finalizer))
  if (old.metadata.deletionTimestamp !== undefined && added.length > 0) {
    const list = added.map((finalizer) => JSON.stringify(finalizer)).join(', ')
    const detail = `no new finalizers can be added if the object is being deleted, found new finalizers []string{${list}}`
    errors.push(forbiddenField('metadata.finalizers', detail))
  }
  return [...errors, ...validateMeta(object, kind)]
}
