// Handles "pushes" that nginx rejects. A push updates backends, certificates or routes in nginx's shared memory without
// a reload. A rejection is reported in the log, a metric and an Event on the controller's Pod, and schedules a retry in
// five seconds unless one is already pending.

import type { Log } from '@kubewire/daemon-kit'
import type { ControllerMetrics } from '../metrics/metrics.ts'
import type { PushListener } from '../nginx/data-push.ts'
import type { EventWriter } from './events.ts'

const retryMs = 5000

/**
 * Creates the listener that receives the results of pushes; `error` is `undefined` on success. `retry` must push all
 * data again, because only a full push repairs an earlier failure.
 */
export function trackPushFailures(
  parts: {
    readonly log: Log
    readonly events: EventWriter
    readonly controllerMetrics: Pick<ControllerMetrics, 'recordPush'>
    readonly pod: { readonly name: string; readonly namespace: string }
  },
  retry: () => void,
): PushListener {
  let timer: NodeJS.Timeout | undefined
  return (kind, error) => {
    parts.controllerMetrics.recordPush(kind, error === undefined)
    if (error === undefined) return
    // `servers` is the name of the push that carries the certificates and the host names that use them.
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
