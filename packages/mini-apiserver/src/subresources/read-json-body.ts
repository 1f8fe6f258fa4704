// Reads the Binding, Eviction or Scale in the body of a subresource request. These are not served kinds, so
// `decodeBody` does not apply.

import { isObject, type JsonObject } from '@kubewire/kube-model/internal/api'
import { badRequest, unsupportedMediaType } from '../api-status.ts'
import { decodeText, mediaTypeOf } from '../request/decode-body.ts'
import { decodeProtobufType } from '../request/protobuf.ts'
import type { ApiRequest } from '../request/request.ts'

/** Parses the body as JSON, or as protobuf of the given type. An empty body gives an empty object. */
export async function readJsonBody(request: ApiRequest, typeName: string): Promise<JsonObject> {
  const body = await request.body()
  if (body.length === 0) return {}
  if (mediaTypeOf(request.contentType) === 'application/vnd.kubernetes.protobuf') {
    const decoded = decodeProtobufType(body, typeName)
    if (decoded === undefined) throw unsupportedMediaType('this protobuf body is not supported')
    return decoded
  }
  try {
    const value: unknown = JSON.parse(decodeText(body))
    if (isObject(value)) return value
  } catch (error) {
    throw badRequest(`couldn't get version/kind; json parse error: ${(error as Error).message}`)
  }
  throw badRequest('expected a JSON object')
}
