// How long sessions get before they are ended.

import type { Settings } from '../../read/config-map/registry.ts'

/** `worker-shutdown-timeout` in ingress-nginx, which the chart's grace period of 300 s allows for. */
export const usualTimeoutMs = 240_000

/** How long a refused session goes on, so that an object which is deleted and recreated cuts nothing. */
export function graceMs(settings: Settings): number {
  return msOf(settings['worker-shutdown-timeout']) || usualTimeoutMs
}

const unitSeconds: Readonly<Record<string, number>> = { ms: 0.001, m: 60, h: 3600, d: 86_400, w: 604_800 }

/** A time as nginx writes it, in milliseconds. */
export function msOf(time: string): number {
  return [...time.matchAll(/(\d+)([a-z]*)/g)].reduce(
    (ms, [, count, unit = '']) => ms + 1000 * Number(count) * (unitSeconds[unit] ?? 1),
    0,
  )
}
