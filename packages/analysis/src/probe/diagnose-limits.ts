// `kubewire explain --probe` sends real requests, both through the ingress controller and directly to the backend. If
// the controller answers 502 or 504, or not at all, while the backend answers, this file checks whether
// `proxy-buffer-size` or `proxy-read-timeout` is the cause.

import type { ObjectRef } from '@kubewire/kube-model'
import { failingHop, type Hop } from '../engine/hop.ts'
import { nginxAnnotationPrefix } from '../engine/ingress/ingress-rules.ts'
import type { ResponseLimits } from '../engine/plan.ts'
import { checkTimeoutSeconds } from './commands.ts'
import type { ProbeReply } from './read-output.ts'

/** A backend's reply to a direct request, and its controller's limits on responses. */
export interface BackendReply {
  readonly reply: ProbeReply | undefined
  readonly limits: ResponseLimits | undefined
}

/**
 * Returns a failing hop if one of the limits explains the controller's reply, and undefined otherwise. `route` is the
 * object whose annotation should change.
 */
export function diagnoseResponseLimits(
  controllerName: string,
  route: ObjectRef | undefined,
  controllerReply: ProbeReply,
  backend: BackendReply,
): Hop | undefined {
  const { status, outcome } = controllerReply
  const { reply, limits } = backend
  // If the controller passed the backend's own status on, no limit was hit.
  if (limits === undefined || reply?.status === undefined || reply.status === status) return undefined
  const { headerBytes = 0 } = reply
  const limitExceededHop = (annotation: string, why: string, suggestedValue: string): Hop =>
    failingHop('route', {
      what: `${controllerName} ${status ? `answers ${status}` : 'does not answer in time'}: ${why}`,
      object: route,
      field: `metadata.annotations["${nginxAnnotationPrefix}${annotation}"]`,
      fix: `set ${annotation} to ${suggestedValue}`,
    })
  if (status === 502 && headerBytes > limits.headerBytes)
    return limitExceededHop(
      'proxy-buffer-size',
      `the backend sends at least ${headerBytes} bytes of response headers, and proxy-buffer-size holds ${limits.headerBytes}`,
      // Round up to a power of two, in KiB.
      `${2 ** Math.ceil(Math.log2(headerBytes / 1024))}k or more`,
    )
  // The backend answered within the `checkTimeoutSeconds` that the probe waits, so only a shorter timeout can be the
  // cause. nginx retries after a timeout, so the probe may stop waiting before the 504 arrives (the outcome `silent`).
  if ((status === 504 || outcome === 'silent') && limits.readSeconds < checkTimeoutSeconds)
    return limitExceededHop(
      'proxy-read-timeout',
      `proxy-read-timeout is ${limits.readSeconds} s, and the backend answers ${reply.status} when it is given ${checkTimeoutSeconds} s`,
      `${checkTimeoutSeconds} or more`,
    )
  return undefined
}
