// The upper limits of numeric and size annotations. read/translate/reading.ts lowers a larger value to the limit, with
// a warning.

import { bytesOf } from '../../language/values/values.ts'

const yearSeconds = 365 * 24 * 3600
const maxInt32 = 0x7fffffff

/**
 * The limit by annotation name, without the prefix. A string is an nginx size, such as `64m`. Where a large value uses
 * no resources, the limit is just the largest value that can be parsed: `maxInt32`, or `999999999g` for a size.
 */
export const annotationLimits: { readonly [annotation: string]: number | string } = {
  'auth-keepalive': 10_000,
  'auth-keepalive-requests': maxInt32,
  'auth-keepalive-timeout': yearSeconds,
  'auth-tls-verify-depth': 100,
  'canary-weight': maxInt32,
  'canary-weight-total': maxInt32,
  'client-body-buffer-size': '1024m',
  'cors-max-age': maxInt32,
  'limit-burst-multiplier': 100_000,
  'limit-connections': maxInt32,
  'limit-rate': maxInt32,
  'limit-rate-after': maxInt32,
  'limit-rpm': 100_000_000,
  'limit-rps': 100_000_000,
  'permanent-redirect-code': maxInt32,
  'proxy-body-size': '999999999g',
  'proxy-buffer-size': '64m',
  'proxy-buffers-number': 4096,
  'proxy-busy-buffers-size': '128m',
  'proxy-connect-timeout': yearSeconds,
  'proxy-max-temp-file-size': '1048576m',
  'proxy-next-upstream-timeout': yearSeconds,
  'proxy-next-upstream-tries': maxInt32,
  'proxy-read-timeout': yearSeconds,
  'proxy-send-timeout': yearSeconds,
  'proxy-ssl-verify-depth': 100,
  'temporal-redirect-code': maxInt32,
  'upstream-hash-by-subset-size': 10_000,
}

/** Returns the limit of an annotation if `value` exceeds it, and otherwise `undefined`. */
export function exceededLimit<T>(annotation: string, value: T): T | undefined {
  const limit = annotationLimits[annotation]
  // A value of another type than its limit, such as `undefined` for an invalid annotation, is not compared.
  if (typeof limit !== typeof value || limit === undefined) return undefined
  // `bytesOf` applies a suffix `k`, `m` or `g` and leaves a plain integer as it is, so it also suits counts.
  return bytesOf(String(value)) > bytesOf(String(limit)) ? (limit as T) : undefined
}
