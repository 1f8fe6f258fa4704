// Decodes the JSON, YAML or protobuf body of a write request into an object of the expected kind. Unknown and duplicate
// fields are ignored, reported as warnings or rejected, as the `fieldValidation` query parameter specifies.

import { isObject, type JsonObject, textAt } from '@kubewire/kube-model/internal/api'
import { type ApiStatusError, badRequest, unsupportedMediaType } from '../api-status.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import { DecodeError } from '../schema/decode-errors.ts'
import type { DecodedObject } from '../schema/decode-json.ts'
import { findDuplicateFields } from '../schema/duplicate-fields.ts'
import { maxBodyBytes } from './body-limit.ts'
import { decodeProtobuf } from './protobuf.ts'
import { parseYamlBody } from './yaml-body.ts'

/** A decoded object and its warnings. */
export interface DecodedBody {
  readonly object: JsonObject
  /** The messages for the `Warning` headers. */
  readonly warnings: readonly string[]
}

const acceptedMediaTypes = 'application/json, application/yaml, application/vnd.kubernetes.protobuf'

/**
 * Decodes the body of a create or update.
 *
 * @throws ApiStatusError 400 (invalid syntax, wrong kind or field type, or a strict validation error) or 415
 *   (unsupported media type, or protobuf that cannot be decoded)
 */
export function decodeBody(
  body: Uint8Array,
  contentType: string,
  kind: ApiKind,
  validation: 'Ignore' | 'Warn' | 'Strict',
): DecodedBody {
  const mediaType = mediaTypeOf(contentType)
  if (mediaType === 'application/vnd.kubernetes.protobuf') {
    return decodeParsedObject(decodeProtobufBody(body, kind), [], kind, validation)
  }
  const text = decodeText(body)
  if (mediaType === 'application/yaml') {
    const parsed = parseYamlBody(text)
    if ('error' in parsed) throw unparsableBodyError(kind, parsed.error, text)
    if (!isObject(parsed.value)) throw unparsableBodyError(kind, 'expected an object', text)
    return decodeParsedObject(parsed.value, parsed.duplicates, kind, validation)
  }
  if (mediaType !== 'application/json' && mediaType !== '') {
    throw unsupportedMediaType(
      `the body of the request was in an unknown format - accepted media types include: ${acceptedMediaTypes}`,
    )
  }
  // Parse first: the search for duplicate fields assumes valid JSON.
  const raw = parseJsonBody(text, kind)
  const duplicates = validation === 'Ignore' ? [] : duplicatesOf(text)
  return decodeParsedObject(raw, duplicates, kind, validation)
}

/**
 * Checks the `kind` and `apiVersion` of a parsed object, and decodes it as `kind`.
 *
 * @param duplicates - the paths of the fields that appeared twice in the request, which parsing has since collapsed
 */
export function decodeParsedObject(
  raw: JsonObject,
  duplicates: readonly string[],
  kind: ApiKind,
  validation: 'Ignore' | 'Warn' | 'Strict',
): DecodedBody {
  checkKind(raw, kind)
  let decoded: DecodedObject
  try {
    decoded = kind.decode(raw)
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    throw cannotHandleError(kind, error.message)
  }
  const messages = [
    ...decoded.unknownFields.map((path) => `unknown field "${path}"`),
    ...duplicates.map((path) => `duplicate field "${path}"`),
  ]
  if (validation === 'Strict' && messages.length > 0) {
    const message = `strict decoding error: ${messages.join(', ')}`
    throw kind.isCustom ? badRequest(message) : cannotHandleError(kind, message)
  }
  const { group, version } = kind
  const apiVersion = group === '' ? version : `${group}/${version}`
  // COMPAT: the key order follows kube-apiserver, which puts `apiVersion` first in custom objects and `kind` first in
  // built-in ones.
  const typeMeta = kind.isCustom ? { apiVersion, kind: kind.kind } : { kind: kind.kind, apiVersion }
  const object = { ...typeMeta, ...decoded.object }
  return { object, warnings: validation === 'Warn' ? messages : [] }
}

/** Returns the media type of a Content-Type header, in lower case and without parameters. */
export function mediaTypeOf(contentType: string): string {
  return (contentType.split(';', 1)[0] ?? '').trim().toLowerCase()
}

/** Decodes a body as UTF-8, or throws a 400 error. */
export function decodeText(body: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(body)
  } catch {
    throw badRequest('the body of the request is not valid UTF-8')
  }
}

/** Throws if the body's `kind` or `apiVersion` is not the expected one. Only a built-in object may omit them. */
function checkKind(raw: JsonObject, kind: ApiKind): void {
  const declaredKind = textAt(raw, 'kind')
  const declaredApiVersion = textAt(raw, 'apiVersion')
  const apiVersion = kind.group === '' ? kind.version : `${kind.group}/${kind.version}`
  if (kind.isCustom) {
    const json = JSON.stringify(raw)
    if (declaredKind === '') throw badRequest(`Object 'Kind' is missing in '${json}'`)
    if (declaredApiVersion === '') throw badRequest(`Object 'apiVersion' is missing in '${json}'`)
  }
  const isKindRight = declaredKind === '' || declaredKind === kind.kind
  const isVersionRight = declaredApiVersion === '' || declaredApiVersion === apiVersion
  if (isKindRight && isVersionRight) return
  const declaredType = { kind: declaredKind || kind.kind, apiVersion: declaredApiVersion || apiVersion }
  const reason = `no kind "${declaredType.kind}" is registered for version "${declaredType.apiVersion}" in scheme "mini-apiserver"`
  throw cannotHandleError(kind, reason, declaredType)
}

/** Creates the 400 error for a body that cannot be decoded. `declaredType` is what the body says it is. */
function cannotHandleError(
  kind: ApiKind,
  reason: string,
  declaredType = { kind: kind.kind, apiVersion: kind.version },
): ApiStatusError {
  // The message omits the group: `apps/v1` becomes `v1`.
  const version = declaredType.apiVersion.slice(declaredType.apiVersion.indexOf('/') + 1)
  return badRequest(`${declaredType.kind} in version "${version}" cannot be handled as a ${kind.kind}: ${reason}`)
}

function duplicatesOf(text: string): readonly string[] {
  return text.length > maxBodyBytes ? [] : findDuplicateFields(text)
}

function parseJsonBody(text: string, kind: ApiKind): JsonObject {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch (error) {
    // For a truncated body, Go's message is the same as Node's, but starts in lower case.
    throw unparsableBodyError(kind, (error as Error).message.replace(/^Unexpected end/, 'unexpected end'), text)
  }
  if (value === null) return {}
  if (!isObject(value)) throw unparsableBodyError(kind, 'expected an object', text)
  return value
}

function decodeProtobufBody(body: Uint8Array, kind: ApiKind): JsonObject {
  const decoded = decodeProtobuf(body, kind)
  if (decoded !== undefined) return decoded
  throw unsupportedMediaType(
    `protobuf bodies of ${kind.kind} are not supported; send JSON (kubectl create --dry-run=client -o yaml | kubectl apply -f -)`,
  )
}

/** Creates the 400 error for a body that does not parse as an object. The message says "json" for YAML too. */
function unparsableBodyError(kind: ApiKind, errorText: string, text: string): ApiStatusError {
  // Like kube-apiserver's, the message ends with the start of the body in hexadecimal.
  const hex = text === '' ? '<empty>' : `${Buffer.from(text.slice(0, 60)).toString('hex')} ...`
  return badRequest(
    `the object provided is unrecognized (must be of type ${kind.kind}): couldn't get version/kind; json parse error: ${errorText} (${hex})`,
  )
}
