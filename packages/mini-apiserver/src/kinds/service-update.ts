// Decides which cluster IPs, IP families and node ports an update of a Service keeps. The Service kind calls it before
// validation, and it modifies the new `spec` in place. Source: kube-apiserver 1.37
// `pkg/registry/core/service/storage/alloc.go` and `strategy.go`.

import {
  type ApiObject,
  type JsonObject,
  numberAt,
  objectAt,
  objectsAt,
  textAt,
  textsAt,
} from '@kubewire/kube-model/internal/api'
import { nodePortsOf } from './service-node-ports.ts'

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
