// Suggests the usual fix for a problem in a cluster object. problem-reporter.ts adds it to the log line and the Event.

import { type Problem, printRef } from '@kubewire/kube-model'
import type { IngressFlags } from '@kubewire/nginx-gen/internal'

/**
 * Returns the suggestion, or `undefined` if there is none. The first of these fields of the problem that yields one is
 * used:
 *
 * - `missing`: a referenced object that does not exist;
 * - `needsSetting`: the key in the controller's ConfigMap that would allow a rejected annotation value;
 * - `reason`: the specific cause, which distinguishes problems that have the same code;
 * - `code`: the general category of the problem.
 */
export function suggestFix(
  { code, reason, missing, needsSetting, path }: Problem,
  flags: Pick<IngressFlags, 'controller-class' | 'ingress-class'>,
): string | undefined {
  if (missing !== undefined) return `create ${printRef(missing)}, or correct the name`
  if (needsSetting !== undefined)
    return `change ${needsSetting} in the controller's ConfigMap, or remove the annotation`
  const ourClass = `an IngressClass whose spec.controller is ${flags['controller-class']}`
  const byReason: Record<string, string> = {
    NoClass: `set spec.ingressClassName to ${ourClass}, or pass --watch-ingress-without-class`,
    UnknownClass: `set spec.ingressClassName to ${ourClass}, or create one with that name`,
    OtherController: `to serve it here, set spec.ingressClassName to ${ourClass}, or change --controller-class`,
    // The annotation is `kubernetes.io/ingress.class`.
    OtherAnnotation: `to serve it here, replace the annotation with spec.ingressClassName, or change --ingress-class`,
    ClassesForbidden: 'let the ServiceAccount list and watch ingressclasses',
    UnknownPort: 'name a port of the Service, or add the port to it',
    NotReady: "check the Service's selector and targetPort, and that its Pods run and are Ready",
    Unresolved: "correct spec.externalName, or check the controller's name servers",
    ExternalNameDisabled: 'use another type of Service, or remove --disable-svc-external-name',
    // A flag names a ConfigMap outside `--watch-namespace`.
    Unwatched: 'move the ConfigMap into the watched namespace',
    BackendNotFound: path.endsWith('.filters')
      ? 'create what the filter refers to, or correct the reference'
      : 'create the Service with that port, or correct the backendRef',
    RefNotPermitted: 'create a ReferenceGrant in the namespace of the referenced object',
  }
  const byCode: Record<string, string> = {
    NGX_CANARY: 'give the canary the host, path and pathType of its main Ingress',
    NGX_CERTIFICATE: 'store a certificate for the host in tls.crt of the Secret, and its key in tls.key',
    NGX_CONFLICT: 'remove the duplicate from one of the Ingresses',
    // The entry is in the ConfigMap of TCP or UDP services.
    NGX_STREAM: 'give the entry a free port and an existing NAMESPACE/SERVICE:PORT',
  }
  return byReason[reason ?? ''] ?? byCode[code]
}
