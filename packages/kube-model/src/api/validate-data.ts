// Validates ConfigMaps and Secrets, following kube-apiserver 1.37 (`pkg/apis/core/validation`). That server passes
// every validator a context as the second argument, which these validators do not need.

import { deepEqual } from '../deep-equal.ts'
import type { ApiObject } from './api-object.ts'
import { type FieldError, forbiddenField, invalidValue, requiredField, valueTooLong } from './field-error.ts'
import { type JsonObject, objectAt, textAt } from './json.ts'

/** The size limit for the data of a ConfigMap or Secret. */
const maxDataBytes: number = 1024 * 1024

const invalidDataKeyMessage =
  "a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')"

function dataKeyErrors(data: object, field: string): FieldError[] {
  return Object.keys(data)
    .filter((key) => !isValidDataKey(key))
    .map((key) => invalidValue(`${field}[${key}]`, key, invalidDataKeyMessage))
}

// A key becomes a file name when the object is mounted as a volume.
function isValidDataKey(key: string): boolean {
  if (key === '.' || key.startsWith('..')) return false
  return /^[-._a-zA-Z0-9]{1,253}$/.test(key)
}

/** Returns the total decoded size of base64 values. Padding and line breaks do not count. */
function decodedSize(data: JsonObject): number {
  return Object.values(data).reduce<number>(
    (sum, value) => sum + Math.floor((String(value).replaceAll(/[=\r\n]/g, '').length * 3) / 4),
    0,
  )
}

/** Returns an error for each forbidden change to an object that has `immutable: true`. */
function immutableErrors(object: ApiObject, old: ApiObject, fields: readonly string[]): FieldError[] {
  if (old['immutable'] !== true) return []
  const detail = 'field is immutable when `immutable` is set'
  const errors: FieldError[] = object['immutable'] === true ? [] : [forbiddenField('immutable', detail)]
  for (const field of fields) if (!deepEqual(object[field], old[field])) errors.push(forbiddenField(field, detail))
  return errors
}

/** Validates a ConfigMap. `old` is the stored version, for an update. */
export function validateConfigMap(object: ApiObject, _context: unknown, old?: ApiObject): FieldError[] {
  const data = objectAt(object, 'data')
  const binary = objectAt(object, 'binaryData')
  const errors = [...dataKeyErrors(data, 'data'), ...dataKeyErrors(binary, 'binaryData')]
  for (const key of Object.keys(binary)) {
    if (Object.hasOwn(data, key))
      errors.push(invalidValue(`data[${key}]`, key, 'duplicate of key present in binaryData'))
  }
  const textBytes = Object.values(data).reduce<number>(
    (sum, value) => sum + new TextEncoder().encode(String(value)).length,
    0,
  )
  // The limit is on both maps together, so the error has an empty field path.
  if (textBytes + decodedSize(binary) > maxDataBytes) errors.push(valueTooLong('', maxDataBytes))
  return old ? [...errors, ...immutableErrors(object, old, ['data', 'binaryData'])] : errors
}

/** The keys that `data` must have, by Secret type. */
const requiredKeys: ReadonlyMap<string, readonly string[]> = new Map([
  ['kubernetes.io/tls', ['tls.crt', 'tls.key']],
  ['kubernetes.io/dockerconfigjson', ['.dockerconfigjson']],
  ['kubernetes.io/dockercfg', ['.dockercfg']],
  ['kubernetes.io/ssh-auth', ['ssh-privatekey']],
])

/** Validates a Secret whose `stringData` has been merged into `data`. `old` is the stored version, for an update. */
export function validateSecret(secret: ApiObject, _context: unknown, old?: ApiObject): FieldError[] {
  const data = objectAt(secret, 'data')
  const type = textAt(secret, 'type')
  const errors = dataKeyErrors(data, 'data')
  if (decodedSize(data) > maxDataBytes) errors.push(valueTooLong('data', maxDataBytes))
  for (const key of requiredKeys.get(type) ?? [])
    if (data[key] === undefined) errors.push(requiredField(`data[${key}]`))
  if (type === 'kubernetes.io/basic-auth' && data['username'] === undefined && data['password'] === undefined) {
    errors.push(requiredField('data[username]'), requiredField('data[password]'))
  }
  if (type === 'kubernetes.io/dockerconfigjson') errors.push(...jsonErrors(data, '.dockerconfigjson'))
  if (type === 'kubernetes.io/dockercfg') errors.push(...jsonErrors(data, '.dockercfg'))
  if (type === 'kubernetes.io/service-account-token') {
    const account = objectAt(secret.metadata, 'annotations')['kubernetes.io/service-account.name']
    if (account === undefined) errors.push(requiredField('metadata.annotations[kubernetes.io/service-account.name]'))
  }
  if (!old) return errors
  if (type !== textAt(old, 'type')) errors.push(invalidValue('type', type, 'field is immutable'))
  return [...errors, ...immutableErrors(secret, old, ['data'])]
}

/** Checks that a key of a Secret's `data`, if present, holds base64-encoded JSON. */
function jsonErrors(data: JsonObject, key: string): FieldError[] {
  const value = data[key]
  if (typeof value !== 'string') return []
  let text = ''
  try {
    text = atob(value)
    JSON.parse(text)
    return []
  } catch {
    // kube-apiserver reports the error of Go's JSON decoder. Approximate it by always naming the first character.
    const detail =
      text === ''
        ? 'unexpected end of JSON input'
        : `invalid character '${text.slice(0, 1)}' looking for beginning of value`
    return [invalidValue(`data[${key}]`, '<secret contents redacted>', detail)]
  }
}
