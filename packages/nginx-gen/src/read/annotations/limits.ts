// The upper limits of numeric and size annotations. read/translate/reading.ts lowers a larger value to the limit, with
// a warning.

import { bytesOf } from '../../language/values/values.ts'

const year = 365 * 24 * 3600
const int32 = 0x7fffffff

/**
 * The limit by annotation name. Where a large value uses no resources, the limit is that of the parser: `int32` or
 * `999999999g`.
 */
export const annotationLimits: { readonly [annotation: string]: number | string } = {
  'auth-keepalive': 10_000,
  'auth-keepalive-requests': int32,
  'auth-keepalive-timeout': year,
  'auth-tls-verify-depth': 100,
  'canary-weight': int32,
  'canary-weight-total': int32,
  'client-body-buffer-size': '1024m',
  'cors-max-age': int32,
  'limit-burst-multiplier': 100_000,
  'limit-connections': int32,
  'limit-rate': int32,
  'limit-rate-after': int32,
  'limit-rpm': 100_000_000,
  'limit-rps': 100_000_000,
  'permanent-redirect-code': int32,
  'proxy-body-size': '999999999g',
  'proxy-buffer-size': '64m',
  'proxy-buffers-number': 4096,
  'proxy-busy-buffers-size': '128m',
  'proxy-connect-timeout': year,
  'proxy-max-temp-file-size': '1048576m',
  'proxy-next-upstream-timeout': year,
  'proxy-next-upstream-tries': int32,
  'proxy-read-timeout': year,
  'proxy-send-timeout': year,
  'proxy-ssl-verify-depth': 100,
  'temporal-redirect-code': int32,
  'upstream-hash-by-subset-size': 10_000,
}

/** Returns the limit of an annotation if `value` exceeds it, and otherwise `undefined`. */
export function exceededLimit<T>(annotation: string, value: T): T | undefined {
  const limit = annotationLimits[annotation]
  if (typeof limit !== typeof value || limit === undefined) return undefined
  return bytesOf(String(value)) > bytesOf(String(limit)) ? (limit as T) : undefined
}
