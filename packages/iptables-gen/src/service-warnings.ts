// Finds Services whose rules are probably not what the user intended: source ranges that have no effect, missing
// endpoints, and lost session affinity. `generateRules` reports them in its `problems`.
//
// A `PortView` is one Service port with its endpoints.

import {
  type ClusterSnapshot,
  type IpFamily,
  objectKey,
  type Problem,
  refOf,
  type Service,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { type DecodedFields, findMisplacedProtections, type ProtectionCheck } from '@kubewire/kube-model/internal/input'
import { sliceServiceKey } from './proxy/merge-slices.ts'
import type { ProxyOptions } from './proxy/options.ts'
import type { PortView } from './proxy/sections/section.ts'
import type { ServicePortInfo } from './proxy/service-port.ts'

/**
 * Detects a `loadBalancerSourceRanges` that is misplaced, misspelt or blank, which would leave the Service open to all
 * clients. It is called for objects of every kind. `rawService` is the caller's object, and `decoded` the result of
 * validating it. The result has `isProtected` if the Service has source ranges in the right place.
 */
export function findSourceRangeProblems(decoded: DecodedFields, rawService: Service): ProtectionCheck | undefined {
  const service: Service = decoded.object
  if (service.kind !== 'Service') return undefined
  const key = 'loadBalancerSourceRanges'
  const isProtected = service.spec?.[key] !== undefined
  const warnings = hasBlankSourceRanges(decoded, rawService)
    ? [unrestrictedAccessWarning(refOf(withDefaultNamespace(service)), 'the list is blank', 'client')]
    : []
  // `findMisplacedProtections` finds the key if it is misspelt, or anywhere other than directly under `spec`.
  return { isProtected, misplacedProtections: findMisplacedProtections(decoded, ['spec'], [key]), warnings }
}

/** Reports whether the manifest of a LoadBalancer Service has the key `loadBalancerSourceRanges` without a value. */
function hasBlankSourceRanges(decoded: DecodedFields, rawService: Service): boolean {
  const service: Service = decoded.object
  const key = 'loadBalancerSourceRanges'
  // Such a key suggests a forgotten list only in a handwritten manifest, which is a plain object without a UID.
  // Instances of @kubernetes/client-node's classes, and copies of them, have every key whether or not it was set.
  const isHandwritten = rawService.spec?.constructor === Object && service.metadata?.uid === undefined
  if (!isHandwritten) return false
  // Validation removes null fields from `service`, so a key without a value remains only in `rawService`.
  const hasKeyWithoutValue = key in (rawService.spec ?? {}) && service.spec?.[key] === undefined
  // A value of the wrong type may be why the list is missing, so the list is then not reported as blank.
  return hasKeyWithoutValue && decoded.typeErrors.length === 0 && service.spec?.type === 'LoadBalancer'
}

/** Returns the warning that a Service is unrestricted. `client` completes the sentence "every … is admitted". */
function unrestrictedAccessWarning(object: Problem['object'], message: string, client: string): Problem {
  const fallback = `every ${client} is admitted, as by kube-proxy`
  return {
    code: 'IPT_SOURCE_RANGE',
    severity: 'warning',
    object,
    path: 'spec.loadBalancerSourceRanges',
    message,
    fallback,
  }
}

/** Warns about Services that have no endpoints because the caller omitted their EndpointSlices or `nodeName`. */
export function missingEndpointWarnings(
  ports: readonly PortView[],
  snapshot: ClusterSnapshot,
  options: ProxyOptions,
): Problem[] {
  const servicesWithSlices = new Set(
    [...snapshot.endpointSlices].map((slice) => sliceServiceKey(slice, options.family)),
  )
  const problems: Problem[] = []
  const warn = (object: Problem['object'], message: string, fallback: string): void => {
    problems.push({ code: 'IPT_SERVICE_NO_ENDPOINTS', severity: 'warning', object, path: '', message, fallback })
  }
  for (const [key, { service, isInternalLocal, isExternalLocal }] of onePortPerService(ports)) {
    if (!servicesWithSlices.has(key)) {
      const message = `pass its IPv${options.family} EndpointSlices too, labelled kubernetes.io/service-name=${service.name}`
      warn(service, message, 'connections are rejected')
    } else if ((isInternalLocal || isExternalLocal) && options.nodeName === '') {
      warn(service, 'its Local traffic policy needs the option nodeName', 'that traffic is dropped')
    }
  }
  return problems
}

/**
 * Warns about load balancers whose source ranges are all of the other IP family. COMPAT: kube-proxy ignores those
 * ranges, and treats the resulting empty list as no restriction.
 */
export function sourceRangeFamilyWarnings(
  ports: readonly PortView[],
  { services }: ClusterSnapshot,
  family: IpFamily,
): Problem[] {
  // `facts` are a port's settings from its Service. `vips` are the load balancer IPs, which are the only addresses that
  // source ranges restrict.
  const loadBalancerPorts = ports.filter(({ facts: portInfo }) => portInfo.vips.length > 0)
  const problems: Problem[] = []
  for (const { service, sourceRanges: effectiveRanges } of onePortPerService(loadBalancerPorts).values()) {
    const specRanges = services.get(service.name, service.namespace)?.spec?.loadBalancerSourceRanges ?? []
    const hasOnlyOtherFamily =
      specRanges.length > 0 && specRanges.every((text) => (text.includes(':') ? 6 : 4) !== family)
    if (hasOnlyOtherFamily && effectiveRanges.length === 0)
      problems.push(unrestrictedAccessWarning(service, `none of the ranges is IPv${family}`, `IPv${family} client`))
  }
  return problems
}

/** Warns about each Service with session affinity, which is lost when the table is replaced. */
export function lostAffinityWarnings(ports: readonly PortView[]): Problem[] {
  return [...onePortPerService(ports).values()]
    .filter(({ affinitySeconds }) => affinitySeconds !== undefined)
    .map(({ service }) => ({
      code: 'IPT_INSTALLED_FORMAT',
      severity: 'warning',
      object: service,
      path: 'spec.sessionAffinity',
      message: 'expected the output of nft list ruleset as the option installed',
      fallback: 'the table is replaced, and clients may change their endpoint',
    }))
}

/** Returns one port of each Service, by `namespace/name`, for checks of settings that all its ports share. */
function onePortPerService(ports: readonly PortView[]): ReadonlyMap<string, ServicePortInfo> {
  return new Map(ports.map(({ facts: portInfo }) => [objectKey(portInfo.namespace, portInfo.serviceName), portInfo]))
}
