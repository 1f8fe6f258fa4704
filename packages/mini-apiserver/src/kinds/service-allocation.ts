// Allocates the cluster IPs, IP families, node ports and health check port of a Service, and decides which of them an
// update keeps. The Service kind calls it on each write. Source: kube-apiserver 1.37
// `pkg/registry/core/service/storage/alloc.go` and `strategy.go`.
//
// The functions modify the Service's `spec` in place. In their `WriteContext`, `pools` has the cluster's Service CIDRs
// and node port range, and knows which values stored Services use. `allowsOutOfRange` allows addresses and ports outside
// those ranges. It is set for objects loaded directly, such as manifests, which may come from another cluster.

import { familyOf } from '@kubewire/kube-model'
import {
  type ApiObject,
  invalidValue,
  type JsonObject,
  numberAt,
  objectAt,
  objectsAt,
  requiredField,
  textAt,
  textsAt,
} from '@kubewire/kube-model/internal/api'
import { type FieldError, internalError } from '../api-status.ts'
import type { ServicePools, WriteContext } from './write-context.ts'

type Family = 'IPv4' | 'IPv6'

/**
 * Prepares an update. Allocated values that it omits are copied from the old Service. Fields that do not apply to the
 * new type are dropped if the update leaves them unchanged.
 */
export function prepareServiceUpdate(service: ApiObject, old: ApiObject): void {
  const spec = objectAt(service, 'spec')
  const oldSpec = objectAt(old, 'spec')
  service['spec'] = spec
  spec['type'] ??= 'ClusterIP'
  const type = textAt(spec, 'type')
  const wasExternalName = textAt(oldSpec, 'type') === 'ExternalName'
  if (type === 'ExternalName')
    dropUnchanged(spec, oldSpec, ['clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy', 'internalTrafficPolicy'])
  else if (!wasExternalName) keepClusterIps(spec, oldSpec)
  const hasNodePorts = type === 'NodePort' || type === 'LoadBalancer'
  if (hasNodePorts) keepNodePorts(spec, oldSpec)
  else {
    dropOldNodePorts(spec, oldSpec)
    // `externalTrafficPolicy` still applies to a Service with external IPs.
    if (textsAt(spec, 'externalIPs').length === 0) dropUnchanged(spec, oldSpec, ['externalTrafficPolicy'])
  }
  if (type !== 'LoadBalancer') dropUnchanged(spec, oldSpec, ['allocateLoadBalancerNodePorts', 'loadBalancerClass'])
  const needsHealthPort = type === 'LoadBalancer' && (spec['externalTrafficPolicy'] ?? 'Cluster') === 'Local'
  if (needsHealthPort) spec['healthCheckNodePort'] ??= oldSpec['healthCheckNodePort']
  else dropUnchanged(spec, oldSpec, ['healthCheckNodePort'])
  // Copying a field with `??=` leaves `undefined` if the old Service lacks the field.
  for (const key of Object.keys(spec)) if (spec[key] === undefined) delete spec[key]
}

// Copies the cluster IPs and IP families that an update omits.
function keepClusterIps(spec: JsonObject, oldSpec: JsonObject): void {
  normalizeClusterIps(spec, oldSpec)
  spec['clusterIP'] ??= oldSpec['clusterIP']
  if (spec['clusterIPs'] === undefined && spec['clusterIP'] === oldSpec['clusterIP'])
    spec['clusterIPs'] = oldSpec['clusterIPs']
  spec['ipFamilies'] ??= oldSpec['ipFamilies']
  spec['ipFamilyPolicy'] ??= oldSpec['ipFamilyPolicy']
}

// If an update changes `clusterIP` and leaves `clusterIPs` unchanged or unset, derives `clusterIPs` from the new
// `clusterIP` (upstream's `NormalizeClusterIPs`).
function normalizeClusterIps(spec: JsonObject, oldSpec: JsonObject): void {
  if (spec['clusterIP'] === oldSpec['clusterIP']) return
  const changesClusterIps =
    spec['clusterIPs'] !== undefined && JSON.stringify(spec['clusterIPs']) !== JSON.stringify(oldSpec['clusterIPs'])
  if (changesClusterIps) return
  if (spec['clusterIP'] === undefined) delete spec['clusterIPs']
  else spec['clusterIPs'] = [spec['clusterIP']]
}

// Deletes each field in `keys` that the update leaves unchanged. A field that the client changed is kept for
// validation.
function dropUnchanged(spec: JsonObject, oldSpec: JsonObject, keys: readonly string[]): void {
  for (const key of keys) {
    if (JSON.stringify(spec[key]) === JSON.stringify(oldSpec[key])) delete spec[key]
  }
}

function nodePortsOf(spec: JsonObject): Set<number> {
  return new Set(objectsAt(spec, 'ports').flatMap((port) => numberAt(port, 'nodePort') ?? []))
}

// Gives each port without a node port the one that it had before the update, unless another port now uses that.
function keepNodePorts(spec: JsonObject, oldSpec: JsonObject): void {
  const usedNodePorts = nodePortsOf(spec)
  for (const port of objectsAt(spec, 'ports')) {
    if (numberAt(port, 'nodePort')) continue
    const oldPort = objectsAt(oldSpec, 'ports').find(
      (old) => old['port'] === port['port'] && (old['protocol'] ?? 'TCP') === (port['protocol'] ?? 'TCP'),
    )
    const nodePort = oldPort && numberAt(oldPort, 'nodePort')
    if (!nodePort || usedNodePorts.has(nodePort)) continue
    usedNodePorts.add(nodePort)
    port['nodePort'] = nodePort
  }
}

// Drops the node ports that the Service already had. A newly requested one stays, and is rejected later.
function dropOldNodePorts(spec: JsonObject, oldSpec: JsonObject): void {
  const oldNodePorts = nodePortsOf(oldSpec)
  for (const port of objectsAt(spec, 'ports'))
    if (typeof port['nodePort'] === 'number' && oldNodePorts.has(port['nodePort'])) delete port['nodePort']
}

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
  const isDualStack = families.length > 1 || requestedIps.length > 1
  // An explicit SingleStack with two families and two cluster IPs is taken as the downgrade of a dual-stack Service. It
  // is allowed: the second family is dropped below, and `allocateClusterIps` then drops the second cluster IP.
  const isDowngrade =
    requestedPolicy === 'SingleStack' && families.length > 1 && requestedIps.length === families.length
  if (policy === 'SingleStack' && isDualStack && !isDowngrade) {
    const subject = families.length > 1 ? 'IP families' : 'cluster IPs'
    const detail = `must be 'RequireDualStack' or 'PreferDualStack' when multiple ${subject} are specified`
    return [invalidValue('spec.ipFamilyPolicy', policy, detail)]
  }
  const mismatchErrors = addFamiliesOfIps(families, requestedIps)
  if (mismatchErrors.length > 0) return mismatchErrors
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

/**
 * Adds the family of each cluster IP to `families`, at the same position. Returns an error if another family is already
 * there.
 */
function addFamiliesOfIps(families: Family[], clusterIps: readonly string[]): FieldError[] {
  for (const [i, address] of clusterIps.entries()) {
    const family: Family = familyOf(address) === 4 ? 'IPv4' : 'IPv6'
    const expectedFamily = families[i]
    if (expectedFamily === undefined) families.push(family)
    else if (expectedFamily !== family) {
      const detail = `expected an ${expectedFamily} value as indicated by \`ipFamilies[${i}]\``
      return [invalidValue(`spec.clusterIPs[${i}]`, address, detail)]
    }
  }
  return []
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
  // `pools` tracks the addresses of all Services. This Service's own addresses count as taken there, but it may keep
  // them.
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

/**
 * Validates the node ports requested in `spec.ports`. Then allocates the missing ones, and the health check port if it
 * is needed and missing. Throws if no port is free.
 */
function allocateNodePorts(spec: JsonObject, context: WriteContext, oldSpec?: JsonObject): FieldError[] {
  const errors = requestedNodePortErrors(spec, context, oldSpec)
  if (errors.length > 0) return errors
  const { servicePools } = context
  const type = textAt(spec, 'type')
  const ports = objectsAt(spec, 'ports')
  const usedNodePorts = nodePortsOf(spec)
  const needsNodePorts =
    type === 'NodePort' || (type === 'LoadBalancer' && spec['allocateLoadBalancerNodePorts'] !== false)
  if (needsNodePorts) {
    for (const port of ports) if (!numberAt(port, 'nodePort')) assignNodePort(port, ports, usedNodePorts, servicePools)
  }
  const needsHealthPort = type === 'LoadBalancer' && spec['externalTrafficPolicy'] === 'Local'
  if (needsHealthPort && !numberAt(spec, 'healthCheckNodePort')) {
    const freeNodePort = servicePools.findFreeNodePort(usedNodePorts)
    if (freeNodePort === undefined)
      throw internalError('Internal error occurred: failed to allocate a HealthCheck NodePort 0: range is full')
    spec['healthCheckNodePort'] = freeNodePort
  }
  return []
}

/** Returns the error for the first requested node port that the Service cannot have, if there is one. */
function requestedNodePortErrors(
  spec: JsonObject,
  { servicePools, allowsOutOfRange }: WriteContext,
  oldSpec: JsonObject | undefined,
): FieldError[] {
  const type = textAt(spec, 'type')
  const ports = objectsAt(spec, 'ports')
  // This Service's own node ports count as taken in `pools`, but it may keep them.
  const oldNodePorts = new Set(oldSpec ? [...nodePortsOf(oldSpec), numberAt(oldSpec, 'healthCheckNodePort')] : [])
  for (const [i, port] of ports.entries()) {
    const requested = numberAt(port, 'nodePort')
    if (!requested) continue
    if (type !== 'NodePort' && type !== 'LoadBalancer') {
      const message = "Forbidden: may not be used when `type` is 'ClusterIP'"
      return [{ reason: 'FieldValueForbidden', field: `spec.ports[${i}].nodePort`, message }]
    }
    const isDuplicate = ports
      .slice(0, i)
      .some((other) => other['nodePort'] === requested && other['protocol'] === port['protocol'])
    if (isDuplicate) return [invalidValue(`spec.ports[${i}].nodePort`, requested, 'provided port is already allocated')]
    if (oldNodePorts.has(requested)) continue
    const problem = nodePortProblem(requested, textAt(port, 'protocol'), servicePools, allowsOutOfRange)
    if (problem !== undefined) return [invalidValue(`spec.ports[${i}].nodePort`, requested, problem)]
  }
  return []
}

function nodePortProblem(
  port: number,
  protocol: string,
  pools: ServicePools,
  allowsOutOfRange: boolean,
): string | undefined {
  const { firstNodePort, lastNodePort } = pools
  if (!allowsOutOfRange && (port < firstNodePort || port > lastNodePort)) {
    return `provided port is not in the valid range. The range of valid ports is ${firstNodePort}-${lastNodePort}`
  }
  return pools.isNodePortAllocated(port, protocol) ? 'provided port is already allocated' : undefined
}

// Assigns a node port, avoiding those in `usedNodePorts`, which this Service already uses. Ports that differ only in protocol
// share one, so a DNS Service gets the same node port for TCP and UDP.
function assignNodePort(
  port: JsonObject,
  ports: readonly JsonObject[],
  usedNodePorts: Set<number>,
  pools: ServicePools,
): void {
  const sibling = ports.find(
    (other) =>
      other !== port &&
      other['port'] === port['port'] &&
      other['protocol'] !== port['protocol'] &&
      other['nodePort'] !== undefined,
  )
  const siblingNodePort = sibling && numberAt(sibling, 'nodePort')
  if (siblingNodePort && !pools.isNodePortAllocated(siblingNodePort, textAt(port, 'protocol'))) {
    port['nodePort'] = siblingNodePort
    return
  }
  const freeNodePort = pools.findFreeNodePort(usedNodePorts)
  if (freeNodePort === undefined)
    throw internalError('Internal error occurred: failed to allocate a nodePort: range is full')
  usedNodePorts.add(freeNodePort)
  port['nodePort'] = freeNodePort
}
