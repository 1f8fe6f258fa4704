// Adds the base objects to the API server of the demo cluster that `kubewire up` runs: a Node, the DNS Service with its
// Corefile, and an IngressClass with its controller. A user's object of the same kind, namespace and name takes
// precedence.

import { type KubeObject, keyOf, type Service, snapshotOf } from '@kubewire/kube-model'
import { parseManifests } from '@kubewire/kube-model/manifest'
import type { MiniApiServer } from '@kubewire/mini-apiserver'
import { baseManifests } from './base-manifests.ts'
import { DemoError } from './netns.ts'
import { demoNetwork } from './plan.ts'

/**
 * Creates the base objects that the server lacks. The user's objects must already be on the server.
 *
 * @throws DemoError when the DNS Service has to be created, but another Service has its fixed cluster IP
 */
export function addBaseObjects(server: MiniApiServer): void {
  const services = [...snapshotOf(server.list('Service')).services]
  const missing = parseManifests(baseManifests, 'base').objects.filter((object) => !exists(server, object))
  server.apply(...missing.filter(({ kind }) => kind !== 'Service'))
  for (const service of snapshotOf(missing).services) server.apply(withoutConflictingAllocations(service, services))
}

function exists(server: MiniApiServer, { kind = '', metadata }: KubeObject): boolean {
  return server.get(kind, metadata?.name ?? '', metadata?.namespace) !== undefined
}

/** Clears a cluster IP or node port that another Service already uses, so that the API server allocates a free one. */
function withoutConflictingAllocations(service: Service, others: readonly Service[]): KubeObject & { spec: object } {
  const { clusterIP, ports = [] } = service.spec ?? {}
  const clusterIpOwner = others.find(({ spec }) => spec?.clusterIPs?.some((address) => address === clusterIP))
  if (clusterIpOwner !== undefined && clusterIP === demoNetwork.dnsServiceIp)
    throw new DemoError(
      `the demo's DNS server needs ${clusterIP}; give Service ${keyOf(clusterIpOwner)} another clusterIP`,
    )
  const takenPorts = new Set(others.flatMap(nodePortsOf))
  const spec = {
    ...service.spec,
    clusterIP: clusterIpOwner === undefined ? clusterIP : undefined,
    ports: ports.map((port) => (takenPorts.has(port.nodePort) ? { ...port, nodePort: undefined } : port)),
  }
  return { ...service, spec }
}

function nodePortsOf({ spec }: Service): readonly (number | undefined)[] {
  return [spec?.healthCheckNodePort, ...(spec?.ports ?? []).map(({ nodePort }) => nodePort)]
}
