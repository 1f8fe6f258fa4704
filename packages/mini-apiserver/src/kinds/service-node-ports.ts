// Allocates the node ports and the health check node port of a Service, for `allocateService`. `servicePools` has the
// node port range, and knows which ports stored Services use. Source: kube-apiserver 1.37
// `pkg/registry/core/service/storage/alloc.go`.
//
// The functions modify the Service's `spec` in place. With `allowsOutOfRange`, they accept ports outside that range. It
// is set for objects loaded directly, such as manifests, which may come from another cluster.

import { invalidValue, type JsonObject, numberAt, objectsAt, textAt } from '@kubewire/kube-model/internal/api'
import { type FieldError, internalError } from '../api-status.ts'
import type { ServicePools, WriteContext } from './write-context.ts'

/**
 * Validates the node ports requested in `spec.ports`. Then allocates the missing ones, and the health check port if it
 * is needed and missing. Throws if no port is free.
 */
export function allocateNodePorts(spec: JsonObject, context: WriteContext, oldSpec?: JsonObject): FieldError[] {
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
  // This Service's own node ports count as taken in `servicePools`, but it may keep them.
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

// Assigns a node port, avoiding those in `usedNodePorts`, which this Service already uses. Ports that differ only in
// protocol share one, so a DNS Service gets the same node port for TCP and UDP.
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

/** Returns the node ports in `spec.ports`, which do not include the health check node port. */
export function nodePortsOf(spec: JsonObject): Set<number> {
  return new Set(objectsAt(spec, 'ports').flatMap((port) => numberAt(port, 'nodePort') ?? []))
}
