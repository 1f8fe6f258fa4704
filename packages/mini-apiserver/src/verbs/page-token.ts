// Encodes and decodes the continue tokens of paged lists. A token is the base64url of JSON such as
// `{"v":"meta.k8s.io/v1","rv":256,"start":"/c2\u0000"}` (apiserver `storage/continue.go`).

import { isObject } from '@kubewire/kube-model/internal/api'
import { badRequest } from '../api-status.ts'

/** The position from which a paged list continues. */
export interface ContinueToken {
  /** The resourceVersion of the list. It is -1 in the replacement for an expired token, and then means the latest. */
  readonly version: number
  /**
   * The smallest key that the next page can contain: the last key returned, with NUL appended. A key is `name`, or
   * `namespace/name` in a list across namespaces. The encoded token adds a leading `/`.
   */
  readonly startKey: string
}

const tokenApiVersion = 'meta.k8s.io/v1'

export function encodeContinueToken({ version, startKey }: ContinueToken): string {
  return Buffer.from(JSON.stringify({ v: tokenApiVersion, rv: version, start: `/${startKey}` })).toString('base64url')
}

/** Decodes a token, or throws kube-apiserver's 400 error. */
export function decodeContinueToken(text: string): ContinueToken {
  let value: unknown
  try {
    value = JSON.parse(Buffer.from(text, 'base64url').toString('utf8'))
  } catch (error) {
    throw invalidToken((error as Error).message)
  }
  if (!isObject(value)) throw invalidToken('not an object')
  const { v, rv, start } = value
  if (v !== tokenApiVersion) throw invalidToken(`server does not recognize this encoded version ${String(v)}`)
  if (typeof rv !== 'number' || rv === 0)
    throw invalidToken('incorrect encoded start resourceVersion (version meta.k8s.io/v1)')
  if (typeof start !== 'string' || start === '') {
    throw invalidToken('encoded start key empty (version meta.k8s.io/v1)')
  }
  const key = start.replace(/^\//, '')
  // kube-apiserver appends the key to an etcd path, and therefore rejects a key that could point outside that path.
  if (key.startsWith('/') || key.split('/').includes('..')) throw invalidToken(`continue key is not valid: ${start}`)
  return { version: rv, startKey: key }
}

function invalidToken(why: string): Error {
  return badRequest(`invalid continue token: continue key is not valid: ${why}`)
}
