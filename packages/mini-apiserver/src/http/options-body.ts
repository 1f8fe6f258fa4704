// Parses the optional `DeleteOptions` body of a DELETE request, in JSON or protobuf.

import { isObject, type JsonObject } from '@kubewire/kube-model/internal/api'
import { badRequest } from '../api-status.ts'
import { decodeText, mediaTypeOf } from '../request/decode-body.ts'
import { decodeProtobufType } from '../request/protobuf.ts'

/**
 * Returns the options in the body. An empty body, undecodable protobuf, and JSON that is not an object all yield `{}`.
 * Throws a 400 error if the JSON is malformed or has a `kind` other than `DeleteOptions`.
 */
export function parseDeleteOptionsBody(body: Uint8Array, contentType: string): JsonObject {
  if (body.length === 0) return {}
  if (mediaTypeOf(contentType) === 'application/vnd.kubernetes.protobuf') {
    return decodeProtobufType(body, 'meta.DeleteOptions') ?? {}
  }
  let value: unknown
  try {
    value = JSON.parse(decodeText(body))
  } catch (error) {
    throw badRequest(`couldn't get version/kind; json parse error: ${(error as Error).message}`)
  }
  const options = isObject(value) ? value : {}
  const { kind = 'DeleteOptions', apiVersion = 'v1' } = options
  if (kind !== 'DeleteOptions') {
    throw badRequest(
      `no kind ${JSON.stringify(kind)} is registered for version ${JSON.stringify(apiVersion)} in scheme "mini-apiserver"`,
    )
  }
  return options
}
