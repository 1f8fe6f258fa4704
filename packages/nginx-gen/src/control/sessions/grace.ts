// Computes how long a session (a long-running request or connection, such as a WebSocket) may continue after a
// configuration change that would deny it. This grace period is the ConfigMap's `worker-shutdown-timeout`, the setting
// that also limits how long old nginx workers run after a reload.

import type { Settings } from '../../read/config-map/registry.ts'

/**
 * The default `worker-shutdown-timeout` of ingress-nginx, which fits into the Helm chart's termination grace period of
 * 300 s.
 */
export const defaultShutdownTimeoutMs = 240_000

/**
 * Returns how long a session continues once it is no longer authorized. The delay keeps sessions alive when an object
 * is deleted and recreated. A timeout of 0 gives the default.
 */
export function sessionGraceMs(settings: Settings): number {
  return nginxTimeToMs(settings['worker-shutdown-timeout']) || defaultShutdownTimeoutMs
}

// As in nginx, a month (`M`) has 30 days and a year has 365. Any other unit, or none, means seconds.
const unitSeconds: Readonly<Record<string, number>> = {
  ms: 0.001,
  m: 60,
  h: 3600,
  d: 86_400,
  w: 604_800,
  M: 30 * 86_400,
  y: 365 * 86_400,
}

/** Converts an nginx time value to milliseconds: `"1m30s"` gives 90000. */
export function nginxTimeToMs(time: string): number {
  let ms = 0
  for (const [, count, unit = ''] of time.matchAll(/(\d+)([a-zM]*)/g))
    ms += 1000 * Number(count) * (unitSeconds[unit] ?? 1)
  return ms
}
