// Handles updates of dynamic data (backends, certificates, routes) that nginx rejects on its control socket. A failure
// is reported in the log, a metric and an Event, and the push is retried every five seconds until it succeeds.

import type { Log } from '@kubewire/daemon-kit'
import type { ControllerMetrics } from '../metrics/metrics.ts'
import type { PushListener } from '../nginx/data-push.ts'
import type { EventWriter } from './events.ts'

const retryMs = 5000

/** Creates the listener for `createDataPush`. `retry` must cause a full push. */
export function trackPushFailures(
  parts: {
    readonly log: Log
    readonly events: EventWriter
    readonly controllerMetrics: Pick<ControllerMetrics, 'pushed'>
    readonly pod: { readonly name: string; readonly namespace: string }
  },
  retry: () => void,
): PushListener {
  let timer: NodeJS.Timeout | undefined
  return (kind, error) => {
    parts.controllerMetrics.pushed(kind, error === undefined)
    if (error === undefined) return
    const message = `failed to update ${kind === 'servers' ? 'certificates' : kind} in nginx, retrying; if memory is short, raise lua-shared-dicts: ${error.message}`
    parts.log.error(message)
    parts.events.record({
      object: { apiVersion: 'v1', kind: 'Pod', metadata: parts.pod },
      type: 'Warning',
      reason: 'PushFailed',
      message,
    })
    if (timer !== undefined) return
    timer = setTimeout(() => {
      timer = undefined
      retry()
    }, retryMs).unref()
  }
}
