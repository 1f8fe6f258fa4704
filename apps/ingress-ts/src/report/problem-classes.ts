// Classifies the problems found in cluster objects, such as an invalid annotation or a missing Service, for
// problem-reporter.ts: their log level, whether their log lines are rate-limited, and whether they get an Event.
// A problem's `code` is its general category, and its `reason` is the specific cause.

import type { Problem } from '@kubewire/kube-model'
import { duplicateRouteReason } from '@kubewire/nginx-gen/internal'

/** Reports whether the problem means that a value in the controller's ConfigMap is not applied. */
export function isRejectedSetting({ code, severity }: Problem): boolean {
  return code === 'NGX_SETTING_VALUE' || (code === 'NGX_SETTING_UNAVAILABLE' && severity === 'error')
}

/**
 * Reports whether the problem may end when another object arrives, such as a Service, Secret or ReferenceGrant. Nearly
 * every condition of a Gateway API object depends on others.
 */
export function mayAwaitObject({ code, missing }: Problem): boolean {
  return code === 'NGX_BACKEND' || code === 'NGX_GATEWAY' || missing !== undefined
}

function isMissingBackend({ code, reason }: Problem): boolean {
  return code === 'NGX_BACKEND' || reason === 'BackendNotFound'
}

/**
 * Returns the log level. It is normal for a cluster to have Ingresses that belong to another controller, so those are
 * logged only as information, even though their IngressClass has the name that this controller uses.
 */
export function levelOf({ severity, reason }: Problem): 'info' | 'warn' | 'error' {
  if (reason === 'OtherController') return 'info'
  return severity === 'error' ? 'error' : 'warn'
}

/**
 * Returns the summary message for a problem that can affect thousands of objects at once, or `undefined` if the problem
 * is not rate-limited.
 */
export function summaryMessageOf(problem: Problem): string | undefined {
  if (isMissingBackend(problem)) return 'more backends or filters name an object or port that does not exist'
  if (problem.code === 'NGX_NO_ENDPOINTS') return 'more Services have no ready endpoint'
  if (problem.reason === 'OtherController') return 'more Ingresses belong to another controller'
  return problem.code === 'NGX_INGRESS_NOT_SELECTED' ? 'more Ingresses are ignored because of their class' : undefined
}

/**
 * Returns the Event's reason, or `undefined` for no Event. Tenants cannot read the controller's log, so a problem that
 * they must fix gets an Event. Missing endpoints and certificates get none, because they usually appear without
 * intervention.
 */
export function eventReason(problem: Problem): string | undefined {
  const { object, severity, code, missing } = problem
  const isIngressError = object.kind === 'Ingress' && severity === 'error'
  if (isRejectedSetting(problem) || isIngressError)
    return code.startsWith('NGX_ANNOTATION') ? 'AnnotationParsingFailed' : 'Rejected'
  // A Gateway API route, such as an HTTPRoute.
  if (object.kind.endsWith('Route') && severity === 'error') return problem.reason ?? 'Rejected'
  if (problem.reason === duplicateRouteReason) return duplicateRouteReason
  if (object.kind === 'Ingress' && code === 'NGX_BACKEND') return 'BackendNotFound'
  // The remaining Events are about a part of an object, or a Secret's certificate, that is not used.
  if (['NGX_CONFLICT', 'NGX_HOST_OWNED', 'NGX_DESTINATION', 'NGX_CANARY'].includes(code)) return 'Ignored'
  if (code === 'NGX_CERTIFICATE' && missing === undefined) return 'Ignored'
  const isIgnoredAnnotation = code === 'NGX_ANNOTATION_VALUE' || code === 'NGX_ANNOTATION_UNAVAILABLE'
  return object.kind === 'Ingress' && isIgnoredAnnotation ? 'Ignored' : undefined
}
