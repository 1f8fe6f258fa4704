// What kube-apiserver 1.37 does with a Service apart from validating it: it applies defaults, and returns warnings.

import type { ApiObject } from './api-object.ts'
import { numberAt, objectAt, objectsAt, textAt, textsAt } from './json.ts'

const defaultAffinitySeconds = 3 * 60 * 60

/** Applies the API server's defaults to a Service, in place. */
export function setServiceDefaults(service: ApiObject): void {
  const spec = objectAt(service, 'spec')
  service['spec'] = spec
  spec['type'] ||= 'ClusterIP'
  spec['sessionAffinity'] ||= 'None'
  if (spec['sessionAffinity'] === 'None') delete spec['sessionAffinityConfig']
  if (spec['sessionAffinity'] === 'ClientIP') {
    const timeout = numberAt(objectAt(objectAt(spec, 'sessionAffinityConfig'), 'clientIP'), 'timeoutSeconds')
    spec['sessionAffinityConfig'] = { clientIP: { timeoutSeconds: timeout ?? defaultAffinitySeconds } }
  }
  for (const port of objectsAt(spec, 'ports')) {
    port['protocol'] ||= 'TCP'
    if (port['targetPort'] === undefined || port['targetPort'] === 0 || port['targetPort'] === '') {
      port['targetPort'] = port['port'] ?? 0
    }
  }
  if (spec['type'] === 'ExternalName') return
  spec['internalTrafficPolicy'] ??= 'Cluster'
  const isExternal = spec['type'] === 'NodePort' || spec['type'] === 'LoadBalancer'
  if (isExternal || textsAt(spec, 'externalIPs').length > 0) spec['externalTrafficPolicy'] ||= 'Cluster'
  if (spec['type'] === 'LoadBalancer') spec['allocateLoadBalancerNodePorts'] ??= true
}

/** Returns the messages that the API server sends in `Warning` headers for a Service. */
export function serviceWarnings(service: ApiObject): string[] {
  const spec = objectAt(service, 'spec')
  const isHeadless = spec['clusterIP'] === 'None'
  const warnings: string[] = []
  if (isHeadless && textAt(spec, 'loadBalancerIP') !== '')
    warnings.push('spec.loadBalancerIP is ignored for headless services')
  if (isHeadless && textsAt(spec, 'externalIPs').length > 0)
    warnings.push('spec.externalIPs is ignored for headless services')
  if (isHeadless && spec['sessionAffinity'] !== 'None')
    warnings.push('spec.SessionAffinity is ignored for headless services')
  if (textsAt(spec, 'externalIPs').length > 0) {
    warnings.push('spec.externalIPs is deprecated and may no longer be implemented in some clusters')
  }
  if (spec['trafficDistribution'] === 'PreferClose') {
    warnings.push('spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"')
  }
  return warnings
}
