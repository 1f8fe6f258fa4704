// Lists the host ports of a Pod, which `diff`, isolation checks and route snapshots treat as reachable from outside the
// cluster.

import type { KnownPod } from './known-pods.ts'

interface HostPort {
  readonly hostPort?: number
  readonly hostIP?: string
  readonly protocol?: string
}

/**
 * Describes each host port, like `host port 53/UDP on 127.0.0.1`. The protocol is omitted for TCP, and the address if
 * `hostIP` is not set.
 */
export function describeHostPorts({ containers = [], initContainers = [] }: KnownPod['spec']): readonly string[] {
  return [...containers, ...initContainers]
    .flatMap(({ ports = [] }): readonly HostPort[] => ports)
    .filter(({ hostPort }) => hostPort)
    .map(({ hostPort, hostIP, protocol = 'TCP' }) =>
      [`host port ${hostPort}`, protocol === 'TCP' ? '' : `/${protocol}`, hostIP ? ` on ${hostIP}` : ''].join(''),
    )
}
