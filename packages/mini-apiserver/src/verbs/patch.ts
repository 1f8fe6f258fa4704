// Applies a JSON patch, merge patch or strategic merge patch to an object. `handleResource` then stores the result as
// an ordinary update. For server-side apply, this file only parses the body, and apply.ts does the rest.
//
// The error messages imitate kube-apiserver's, which is why some of them name Go types.

import { type ApiObject, isObject, type Json, type JsonObject } from '@kubewire/kube-model/internal/api'
import { ApiStatusError, badRequest, internalError, invalidObject, unsupportedMediaType } from '../api-status.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import { applyJsonPatch, JsonPatchError, maxJsonPatchOperations } from '../patch/json-patch.ts'
import { mergePatch } from '../patch/merge-patch.ts'
import { printGoValue, StrategicPatchError, strategicMerge } from '../patch/strategic-merge.ts'
import { decodeParsedObject, decodeText, mediaTypeOf } from '../request/decode-body.ts'
import type { WriteOptions } from '../request/write-options.ts'
import { parseYamlBody } from '../request/yaml-body.ts'
import { findDuplicateFields } from '../schema/duplicate-fields.ts'

/** Media type of server-side apply. */
export const serverSideApplyMediaType = 'application/apply-patch+yaml'

const jsonPatchMediaType = 'application/json-patch+json'
const mergePatchMediaType = 'application/merge-patch+json'
const strategicMergeMediaType = 'application/strategic-merge-patch+json'

/** Returns the media type of a PATCH, or throws a 415 error that lists the accepted ones. */
export function parsePatchMediaType(contentType: string, kind: ApiKind): string {
  const type = mediaTypeOf(contentType)
  const accepted = [
    jsonPatchMediaType,
    mergePatchMediaType,
    ...(kind.isCustom ? [] : [strategicMergeMediaType]),
    serverSideApplyMediaType,
  ]
  if (accepted.includes(type)) return type
  throw unsupportedMediaType(
    `the body of the request was in an unknown format - accepted media types include: ${accepted.join(', ')}`,
    {},
  )
}

/** The patched and decoded object, and its warnings. */
export interface PatchedObject {
  readonly object: JsonObject
  readonly warnings: readonly string[]
}

/** Applies any type of patch other than server-side apply. Throws kube-apiserver's error if the patch is invalid. */
export function patchObject(
  current: ApiObject,
  body: Uint8Array,
  type: string,
  kind: ApiKind,
  options: WriteOptions,
): PatchedObject {
  const text = decodeText(body)
  const patch = parsePatch(text, type)
  const patched = applyPatch(current, patch, type, kind)
  const duplicates = options.fieldValidation === 'Ignore' ? [] : findDuplicateFields(text)
  try {
    return decodeParsedObject(patched, duplicates, kind, options.fieldValidation)
  } catch (error) {
    throw toPatchError(error, patched, patch, type)
  }
}

/** Parses the body of a server-side apply as YAML, which includes JSON. */
export function parseApplyBody(body: Uint8Array): {
  readonly config: JsonObject
  readonly duplicates: readonly string[]
} {
  const parsed = parseYamlBody(decodeText(body))
  if ('error' in parsed) throw badRequest(`error encoding patch: yaml: ${parsed.error}`)
  if (!isObject(parsed.value)) {
    const actualType = Array.isArray(parsed.value) ? 'array' : typeof parsed.value
    const decodeMessage = `json: cannot unmarshal ${actualType} into Go value of type map[string]interface {}`
    throw badRequest(`error decoding patch: error unmarshaling JSON: while decoding JSON: ${decodeMessage}`)
  }
  return { config: parsed.value, duplicates: parsed.duplicates }
}

function parsePatch(text: string, type: string): Json {
  let value: Json
  try {
    value = JSON.parse(text) as Json
  } catch {
    throw badRequest('invalid JSON patch')
  }
  if (type === jsonPatchMediaType) checkOperations(value)
  else if (!isObject(value)) {
    const actualType = Array.isArray(value) ? 'array' : typeof value
    const decodeMessage = `json: cannot unmarshal ${actualType} into Go value of type map[string]interface {}`
    throw badRequest(type === strategicMergeMediaType ? decodeMessage : `error decoding patch: ${decodeMessage}`)
  }
  return value
}

function checkOperations(value: Json): void {
  if (!Array.isArray(value)) {
    throw badRequest('error decoding patch: json: cannot unmarshal object into Go value of type jsonpatch.Patch')
  }
  if (value.length <= maxJsonPatchOperations) return
  const message = `The allowed maximum operations in a JSON patch is ${maxJsonPatchOperations}, got ${value.length}`
  throw new ApiStatusError({ code: 413, reason: 'RequestEntityTooLarge', message, details: {} })
}

function applyPatch(current: ApiObject, patch: Json, type: string, kind: ApiKind): JsonObject {
  try {
    // `parsePatch` has ensured that only a JSON patch is an array.
    let result: Json
    if (Array.isArray(patch)) result = applyJsonPatch(current, patch)
    else if (type === strategicMergeMediaType && kind.goTypeName !== undefined)
      result = strategicMerge(current, patch as JsonObject, kind.goTypeName)
    else result = mergePatch(current, patch)
    if (isObject(result)) return result
    throw new JsonPatchError('the patch result is not an object')
  } catch (error) {
    if (error instanceof StrategicPatchError) throw internalError(error.message)
    if (!(error instanceof JsonPatchError)) throw error
    const message = 'the server rejected our request due to an error in our request'
    throw new ApiStatusError({ code: 422, reason: 'Invalid', message, details: {} })
  }
}

// Converts the 400 error for a patched object that does not decode into the error that kube-apiserver returns. Any
// other error is returned unchanged.
//
// COMPAT: kube-apiserver returns a 422 on the field `patch`, without a kind or name. Its message quotes the patched
// object or, for a strategic merge patch, the patch itself in Go's notation (`map[key:value]`).
function toPatchError(error: unknown, patched: JsonObject, patch: Json, type: string): unknown {
  if (!(error instanceof ApiStatusError) || error.code !== 400) return error
  // Keep the decoder's own message, without the "cannot be handled as" prefix that `decodeParsedObject` adds.
  const decodeMessage = /(?:strict decoding error|json: |illegal base64|parsing time).*$/s.exec(error.message)?.[0]
  if (decodeMessage === undefined) return error
  // The outer `JSON.stringify` only puts the text in quotes.
  const quotedValue = JSON.stringify(
    type === strategicMergeMediaType ? printGoValue(patch) : JSON.stringify(withTypeMetaFirst(patched)),
  )
  const cause = {
    reason: 'FieldValueInvalid',
    message: `Invalid value: ${quotedValue}: ${decodeMessage}`,
    field: 'patch',
  }
  return invalidObject({ group: '', kind: '' }, '', [cause])
}

/** Moves `apiVersion` and `kind` to the front, for the object that the error message quotes. */
function withTypeMetaFirst({ apiVersion, kind, ...rest }: JsonObject): JsonObject {
  return { apiVersion, kind, ...rest }
}
