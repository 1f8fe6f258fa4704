// Validates ConfigMaps and Secrets as kube-apiserver 1.37 does (`pkg/apis/core/validation`), for mini-apiserver and the
// manifest checks.

import { deepEqual } from '../deep-equal.ts'
import type { ApiObject } from './api-object.ts'
import { type FieldError, forbiddenField, invalidValue, required, tooLong } from './field-error.ts'
import { type JsonObject, objectAt, textAt } from './json.ts'

/** The size limit for the data of a ConfigMap or Secret. */
const maxDataBytes: number = 1024 * 1024

/** Returns an error for each data key that is not a valid file name. */
function dataKeyCauses(data: object, field: string): FieldError[] {
  return Object.keys(data).flatMap((key) =>
    /^[-._a-zA-Z0-9]{1,253}$/.test(key) && key !== '.' && !key.startsWith('..')
      ? []
      : [
          invalidValue(
            `${field}[${key}]`,
            key,
            "a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')",
          ),
        ],
  )
}

/** Returns an error for each forbidden change to an object that has `immutable: true`. */
function immutableCauses(object: ApiObject, old: ApiObject, fields: readonly string[]): FieldError[] {
  if (old['immutable'] !== true) return []
  const why = 'field is immutable when `immutable` is set'
  const causes: FieldError[] = object['immutable'] === true ? [] : [forbiddenField('immutable', why)]
  for (const field of fields) if (!deepEqual(object[field], old[field])) causes.push(forbiddenField(field, why))
  return causes
}

/**
 * Validates a ConfigMap. `old` is the stored version, for an update. The unused second parameter gives the function the
 * signature of mini-apiserver's validators.
 */
export function validateConfigMap(object: ApiObject, _context: unknown, old?: ApiObject): FieldError[] {
  const data = objectAt(object, 'data')
  const binary = objectAt(object, 'binaryData')
  const causes = [...dataKeyCauses(data, 'data'), ...dataKeyCauses(binary, 'binaryData')]
  for (const key of Object.keys(binary)) {
    if (key in data) causes.push(invalidValue(`data[${key}]`, key, 'duplicate of key present in binaryData'))
  }
  const textBytes = Object.values(data).reduce<number>(
    (sum, value) => sum + new TextEncoder().encode(String(value)).length,
    0,
  )
  // Binary values are in base64, where four characters encode three bytes.
  const bytes = Object.values(binary).reduce<number>((sum, value) => sum + (String(value).length * 3) / 4, textBytes)
  if (bytes > maxDataBytes) causes.push(tooLong('', maxDataBytes))
  return old ? [...causes, ...immutableCauses(object, old, ['data', 'binaryData'])] : causes
}

const requiredKeys: { readonly [type: string]: readonly string[] } = {
  'kubernetes.io/tls': ['tls.crt', 'tls.key'],
  'kubernetes.io/dockerconfigjson': ['.dockerconfigjson'],
  'kubernetes.io/dockercfg': ['.dockercfg'],
  'kubernetes.io/ssh-auth': ['ssh-privatekey'],
}

/** Validates a Secret whose `stringData` has been merged into `data`. `old` is the stored version, for an update. */
export function validateSecret(secret: ApiObject, _context: unknown, old?: ApiObject): FieldError[] {
  const data = objectAt(secret, 'data')
  const type = textAt(secret, 'type')
  const causes = dataKeyCauses(data, 'data')
  // The values are in base64, where four characters encode three bytes.
  const bytes = Object.values(data).reduce<number>((sum, value) => sum + (String(value).length * 3) / 4, 0)
  if (bytes > maxDataBytes) causes.push(tooLong('data', maxDataBytes))
  for (const key of requiredKeys[type] ?? []) if (data[key] === undefined) causes.push(required(`data[${key}]`))
  if (type === 'kubernetes.io/basic-auth' && data['username'] === undefined && data['password'] === undefined) {
    causes.push(required('data[username]'), required('data[password]'))
  }
  causes.push(...dockerCauses(data))
  if (type === 'kubernetes.io/service-account-token') {
    const account = objectAt(secret.metadata, 'annotations')['kubernetes.io/service-account.name']
    if (account === undefined) causes.push(required('metadata.annotations[kubernetes.io/service-account.name]'))
  }
  if (!old) return causes
  if (type !== textAt(old, 'type')) causes.push(invalidValue('type', type, 'field is immutable'))
  return [...causes, ...immutableCauses(secret, old, ['data'])]
}

// Checks that a Docker configuration is valid JSON. The error redacts the value.
function dockerCauses(data: JsonObject): FieldError[] {
  return ['.dockerconfigjson', '.dockercfg'].flatMap((key) => {
    const value = data[key]
    if (typeof value !== 'string') return []
    let text = ''
    try {
      text = atob(value)
      JSON.parse(text)
      return []
    } catch {
      // Approximate the messages of Go's JSON decoder.
      const why =
        text === ''
          ? 'unexpected end of JSON input'
          : `invalid character '${text.slice(0, 1)}' looking for beginning of value`
      return [invalidValue(`data[${key}]`, '<secret contents redacted>', why)]
    }
  })
}
