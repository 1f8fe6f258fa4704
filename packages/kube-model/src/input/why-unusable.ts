// Decides whether an invalid object must be skipped by the generators, which turn objects into iptables rules, nginx
// configuration and DNS answers. An object is "unusable" if a generator cannot determine what it means. Other invalid
// objects are still used, because objects that are built in code and never sent to an API server may reasonably omit a
// field such as `pathType`.

import type { DecodedFields, FieldTypeMismatch } from '../api/decode-fields.ts'
import type { FieldPath } from '../decode/document.ts'
import type { Ingress, IngressBackend } from '../objects/ingress.ts'
import type { KubeObject } from '../objects/meta.ts'
import type { Service } from '../objects/service.ts'
import { enumError, type FieldPathError, typeError } from './field-errors.ts'

/** Returns the first reason why the object must be skipped, if there is one. */
export function whyUnusable(object: KubeObject, { typeErrors }: DecodedFields): FieldPathError | undefined {
  const { apiVersion, kind, metadata } = object
  // An IngressClass is never skipped, even if its API version has been removed.
  if (kind === 'IngressClass') return undefined
  if (/^(?:extensions|\w+\.k8s\.io)\/v1beta1$/.test(String(apiVersion)))
    return { fieldPath: ['apiVersion'], message: `Kubernetes has removed ${apiVersion}; convert it to v1` }
  // A Service is in the core group, so its `apiVersion` has no `GROUP/` prefix.
  if (kind === 'Service' && String(apiVersion).includes('/')) return enumError(['apiVersion'], apiVersion, 'v1')
  const mismatch = typeErrors.find(isInEssentialField)
  if (mismatch !== undefined) return typeError(mismatch)
  if (metadata?.name === undefined) return { fieldPath: ['metadata', 'name'], message: 'expected a name, got none' }
  if (kind === 'Service') return serviceError(object)
  return kind === 'Ingress' ? ingressError(object) : undefined
}

/**
 * The names of the fields that the generators depend on, at any depth. A value of the wrong type makes an object
 * unusable only if every name in its path is listed here, as in `spec.ports[0].port`.
 */
const essentialFields: ReadonlySet<string> = new Set(
  `metadata name namespace labels annotations data stringData spec type ports protocol port nodePort clusterIP clusterIPs
  ipFamilies externalName externalIPs externalTrafficPolicy internalTrafficPolicy loadBalancerSourceRanges status
  loadBalancer ingress ip hostname endpoints addresses conditions ready serving terminating ingressClassName
  defaultBackend service number rules host http paths path pathType backend tls hosts secretName`.split(/\s+/),
)

/** Reports whether a type error is in a field that the generators depend on. */
function isInEssentialField({ path, expectedType, value }: FieldTypeMismatch): boolean {
  const isEmptyMapping = Array.isArray(value) && value.length === 0 && ['map', 'message'].includes(expectedType.kind)
  // Tolerate `[]` in place of an empty map or API type (a "message", as in protobuf). Also tolerate a number that is
  // not a valid integer, such as the port 80.5, because the generator skips only that port.
  if (isEmptyMapping || (expectedType.kind === 'int' && typeof value === 'number')) return false
  return path.every((step) => typeof step === 'number' || essentialFields.has(step))
}

function serviceError({ spec }: Service): FieldPathError | undefined {
  return (
    enumError(['spec', 'type'], spec?.type, 'ClusterIP', 'NodePort', 'LoadBalancer', 'ExternalName') ??
    enumError(['spec', 'externalTrafficPolicy'], spec?.externalTrafficPolicy, 'Cluster', 'Local') ??
    enumError(['spec', 'internalTrafficPolicy'], spec?.internalTrafficPolicy, 'Cluster', 'Local')
  )
}

function ingressError({ spec: { defaultBackend, rules = [], tls = [] } = {} }: Ingress): FieldPathError | undefined {
  for (const [i, { http }] of rules.entries())
    for (const [j, { path = '/', pathType, backend }] of (http?.paths ?? []).entries()) {
      const at = (field: string): FieldPath => ['spec', 'rules', i, 'http', 'paths', j, field]
      if (!path.startsWith('/')) return { fieldPath: at('path'), message: 'expected a path that starts with /' }
      const error =
        enumError(at('pathType'), pathType, 'Exact', 'Prefix', 'ImplementationSpecific') ??
        backendError(at('backend'), backend)
      if (error !== undefined) return error
    }
  for (const [i, { hosts = [] }] of tls.entries()) {
    const j = hosts.findIndex((host) => !/^[\w*.-]*$/.test(host))
    if (j >= 0) return { fieldPath: ['spec', 'tls', i, 'hosts', j], message: 'expected a host name' }
  }
  return defaultBackend && backendError(['spec', 'defaultBackend'], defaultBackend)
}

function backendError(fieldPath: FieldPath, backend: IngressBackend | undefined): FieldPathError | undefined {
  if (backend === undefined) return { fieldPath, message: 'expected object, got undefined' }
  const { service, resource } = backend
  if (resource !== undefined) return undefined
  const hasPort = Boolean(service?.port?.number || service?.port?.name)
  if (service?.name && hasPort) return undefined
  return { fieldPath, message: 'expected a resource, or a service with a name and a port' }
}
