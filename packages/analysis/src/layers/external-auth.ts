// Checks whether the Service that an `auth-url` annotation names can be reached by nginx's auth subrequest.

import { type ClusterSnapshot, type KubeObject, type ObjectRef, printRef } from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'

/** The Service that an `auth-url` names, and the error, if any, that prevents the auth subrequest from reaching it. */
export interface AuthService {
  readonly ref: ObjectRef
  readonly port: number
  /**
   * `absent`: the Service does not exist. `port`: it lacks the URL's port. `short name`: the host lacks the cluster
   * domain, which affects only ingress-nginx, whose resolver has no search list.
   */
  readonly error?: 'absent' | 'port' | 'short name'
}

/**
 * Resolves an `auth-url` to a Service, or returns `undefined` if it does not name one. The form `NAME.NAMESPACE` counts
 * as a Service only if that Service is in the snapshot.
 */
export function resolveAuthService({ services }: ClusterSnapshot, url: string): AuthService | undefined {
  const serviceUrl = /^(https?):\/\/([a-z0-9-]+)\.([a-z0-9-]+)(\.svc(?:\.[a-z0-9.-]+)?)?(?::(\d+))?(?:[/?]|$)/
  const [, scheme, name, namespace, suffix = '', urlPort] = serviceUrl.exec(url.toLowerCase()) ?? []
  if (name === undefined || namespace === undefined) return undefined
  const target = { ref: { kind: 'Service', namespace, name }, port: Number(urlPort ?? (scheme === 'https' ? 443 : 80)) }
  const service = services.get(name, namespace)
  // Without the Service, only these suffixes show that the URL means this cluster and not an external host.
  if (service === undefined)
    return /^\.svc(?:\.cluster\.local\.?)?$/.test(suffix) ? { ...target, error: 'absent' } : undefined
  const { type, clusterIP, ports = [] } = service.spec ?? {}
  // ExternalName and headless Services resolve to other hosts or to Pods, on which any port may be open.
  const hasAnyPort = type === 'ExternalName' || clusterIP === 'None'
  if (!hasAnyPort && !ports.some(({ port, protocol = 'TCP' }) => port === target.port && protocol === 'TCP'))
    return { ...target, error: 'port' }
  return suffix === '' || suffix === '.svc' ? { ...target, error: 'short name' } : target
}

/** Returns a description of the error and a suggested fix. */
export function describeAuthError({ ref, port, error }: AuthService): { readonly what: string; readonly fix: string } {
  if (error === 'absent')
    return { what: `${printRef(ref)} does not exist`, fix: 'create the Service, or correct the URL' }
  if (error === 'port')
    return { what: `${printRef(ref)} has no port ${port}`, fix: 'use a port of the Service in the URL' }
  return {
    what: `ingress-nginx does not resolve the short name of ${printRef(ref)}`,
    fix: `write ${ref.name}.${ref.namespace}.svc.cluster.local in the URL`,
  }
}

/**
 * Tells whether a `short name` error matters. Going by container images, returns true if the input runs ingress-nginx,
 * false if it runs ingress-ts (Kubewire's controller) or both, and `undefined` if it runs neither.
 */
export function runsIngressNginx(objects: readonly KubeObject[]): boolean | undefined {
  const images = objects.flatMap((one) => podTemplateOf(one)?.spec?.containers ?? []).map(({ image = '' }) => image)
  if (images.some((image) => image.includes('ingress-ts'))) return false
  return images.some((image) => /ingress-nginx\/controller|nginx-ingress-controller/.test(image)) || undefined
}
