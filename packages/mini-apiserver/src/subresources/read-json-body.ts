// Reads the Binding, Eviction or Scale in the body of a subresource request. The general decoder, `decodeBody`, only
// handles kinds that the server serves as resources of their own, which these three are not.

import { isObject, type JsonObject } from '@kubewire/kube-model/internal/api'
import { badRequest, unsupportedMediaType } from '../api-status.ts'
import { decodeText, mediaTypeOf } from '../request/decode-body.ts'
import { decodeProtobufType } from '../request/protobuf.ts'
import type { ApiRequest } from '../request/request.ts'

/**
 * Returns the body as a JSON object, which is empty for an empty body. If the Content-Type is protobuf, the body is
 * decoded as `typeName`, such as `autoscaling.Scale`. Throws a 415 error for bad protobuf, and a 400 for bad JSON.
 */
export async function readSubresourceBody(request: ApiRequest, typeName: string): Promise<JsonObject> {
  const body = await request.readBody()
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
