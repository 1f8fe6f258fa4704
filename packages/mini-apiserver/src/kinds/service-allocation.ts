// Allocates the IP families and cluster IPs of a Service, and then its node ports. `servicePools` has the cluster's
// Service CIDRs, and knows which addresses stored Services use. Source: kube-apiserver 1.37
// `pkg/registry/core/service/storage/alloc.go`.
//
// The functions modify the Service's `spec` in place. With `allowsOutOfRange`, they accept addresses outside those
// CIDRs. It is set for objects loaded directly, such as manifests, which may come from another cluster.

import { familyOf } from '@kubewire/kube-model'
import {
  type ApiObject,
  invalidValue,
  type JsonObject,
  objectAt,
  requiredField,
  textAt,
  textsAt,
} from '@kubewire/kube-model/internal/api'
import type { FieldError } from '../api-status.ts'
import { allocateNodePorts } from './service-node-ports.ts'
import type { ServicePools, WriteContext } from './write-context.ts'

type Family = 'IPv4' | 'IPv6'

/**
 * Allocates the missing IP families, cluster IPs and node ports. Returns errors if a requested value is invalid or
 * unavailable, or no cluster IP is free. Throws if no node port is free.
 */
export function allocateService(service: ApiObject, context: WriteContext, old?: ApiObject): FieldError[] {
  const spec = objectAt(service, 'spec')
  const oldSpec = old && objectAt(old, 'spec')
  if (textAt(spec, 'type') !== 'ExternalName') {
    const familyErrors = setIpFamilies(spec, context.servicePools)
    if (familyErrors.length > 0) return familyErrors
    const addressErrors = allocateClusterIps(spec, context, oldSpec)
    if (addressErrors.length > 0) return addressErrors
  }
  return allocateNodePorts(spec, context, oldSpec)
}

/**
 * Sets `ipFamilies` and `ipFamilyPolicy` from the requested values and the cluster's IP families. Returns errors if
 * they conflict.
 */
function setIpFamilies(spec: JsonObject, pools: ServicePools): FieldError[] {
  const requestedIps = textsAt(spec, 'clusterIPs').filter((address) => address !== 'None' && address !== '')
  // Such a Service has neither a cluster IP nor Pods, so it may use IP families that the cluster lacks.
  const isHeadlessWithoutSelector = spec['clusterIP'] === 'None' && Object.keys(objectAt(spec, 'selector')).length === 0
  const families = textsAt(spec, 'ipFamilies') as Family[]
  const requestedPolicy = textAt(spec, 'ipFamilyPolicy')
  const defaultPolicy = isHeadlessWithoutSelector && pools.families.length > 1 ? 'RequireDualStack' : 'SingleStack'
  const policy = requestedPolicy === '' ? defaultPolicy : requestedPolicy
  const policyErrors = policy === 'SingleStack' ? singleStackErrors(requestedPolicy, families, requestedIps) : []
  if (policyErrors.length > 0) return policyErrors
  const mismatchErrors = familyMismatchErrors(families, requestedIps)
  if (mismatchErrors.length > 0) return mismatchErrors
  // A cluster IP that has no entry in `ipFamilies` determines the family at its position.
  for (const [i, address] of requestedIps.entries()) families[i] ??= familyOfAddress(address)
  if (!isHeadlessWithoutSelector) {
    const supportErrors = unsupportedFamilyErrors(families, policy, pools)
    if (supportErrors.length > 0) return supportErrors
  }
  // Default to the cluster's primary family, and add the other one for a dual-stack policy.
  if (families.length === 0) families.push(pools.families[0] ?? 'IPv4')
  if (policy !== 'SingleStack' && families.length === 1) {
    const other: Family = families[0] === 'IPv4' ? 'IPv6' : 'IPv4'
    if (pools.families.includes(other) || isHeadlessWithoutSelector) families.push(other)
  }
  spec['ipFamilyPolicy'] = policy
  spec['ipFamilies'] = policy === 'SingleStack' ? families.slice(0, 1) : families
  return []
}

/** Returns an error if a Service whose policy is SingleStack, explicitly or by default, requests two IP families. */
function singleStackErrors(
  requestedPolicy: string,
  families: readonly Family[],
  requestedIps: readonly string[],
): FieldError[] {
  const isDualStack = families.length > 1 || requestedIps.length > 1
  // An explicit SingleStack with two families and two cluster IPs is taken as the downgrade of a dual-stack Service. It
  // is allowed: `setIpFamilies` drops the second family, and `allocateClusterIps` then drops the second cluster IP.
  const isDowngrade =
    requestedPolicy === 'SingleStack' && families.length > 1 && requestedIps.length === families.length
  if (!isDualStack || isDowngrade) return []
  const subject = families.length > 1 ? 'IP families' : 'cluster IPs'
  const detail = `must be 'RequireDualStack' or 'PreferDualStack' when multiple ${subject} are specified`
  return [invalidValue('spec.ipFamilyPolicy', 'SingleStack', detail)]
}

/** Returns an error if a cluster IP is not of the family that `families` has at the same position. */
function familyMismatchErrors(families: readonly Family[], clusterIps: readonly string[]): FieldError[] {
  for (const [i, address] of clusterIps.entries()) {
    const expectedFamily = families[i]
    if (expectedFamily === undefined || expectedFamily === familyOfAddress(address)) continue
    const detail = `expected an ${expectedFamily} value as indicated by \`ipFamilies[${i}]\``
    return [invalidValue(`spec.clusterIPs[${i}]`, address, detail)]
  }
  return []
}

function familyOfAddress(address: string): Family {
  return familyOf(address) === 4 ? 'IPv4' : 'IPv6'
}

/** Returns an error if the Service needs an IP family for which the cluster has no Service CIDR. */
function unsupportedFamilyErrors(families: readonly Family[], policy: string, pools: ServicePools): FieldError[] {
  const at = families.findIndex((family) => !pools.families.includes(family))
  if (at >= 0) return [invalidValue(`spec.ipFamilies[${at}]`, families[at], 'not configured on this cluster')]
  if (policy === 'RequireDualStack' && pools.families.length < 2) {
    return [invalidValue('spec.ipFamilyPolicy', policy, 'this cluster is not configured for dual-stack services')]
  }
  return []
}

/**
 * Checks the requested cluster IPs, and picks a free one for each remaining family. They count as taken only once the
 * Service is stored.
 */
function allocateClusterIps(
  spec: JsonObject,
  { servicePools, isDryRun, allowsOutOfRange }: WriteContext,
  oldSpec?: JsonObject,
): FieldError[] {
  if (spec['clusterIP'] === 'None') {
    spec['clusterIPs'] = ['None']
    return []
  }
  // This Service's own addresses count as taken in `servicePools`, but it may keep them.
  const oldClusterIps = new Set(oldSpec ? textsAt(oldSpec, 'clusterIPs') : [])
  const requestedIps = textsAt(spec, 'clusterIPs').filter((address) => address !== '')
  for (const address of requestedIps) {
    if (oldClusterIps.has(address)) continue
    const problem = clusterIpProblem(address, servicePools, allowsOutOfRange)
    if (problem !== undefined) {
      return [invalidValue('spec.clusterIPs', requestedIps, `failed to allocate IP ${address}: ${problem}`)]
    }
  }
  const addresses = textsAt(spec, 'ipFamilies').map((family, i) => {
    // COMPAT: a dry run returns the network address of the Service CIDR.
    return (
      requestedIps[i] ??
      (isDryRun ? servicePools.networkAddress(family as Family) : servicePools.findFreeClusterIp(family as Family))
    )
  })
  const assigned = addresses.filter((address) => address !== undefined)
  if (assigned.length < addresses.length)
    return [requiredField('spec.clusterIPs', 'failed to allocate a service IP: range is full')]
  spec['clusterIP'] = assigned[0]
  spec['clusterIPs'] = assigned
  return []
}

// Returns why a requested cluster IP cannot be allocated, or `undefined` if it can.
function clusterIpProblem(address: string, pools: ServicePools, allowsOutOfRange: boolean): string | undefined {
  if (!allowsOutOfRange && !pools.isInServiceCidr(address))
    return 'the provided network does not match the current range'
  return pools.isClusterIpAllocated(address) ? 'provided IP is already allocated' : undefined
}
