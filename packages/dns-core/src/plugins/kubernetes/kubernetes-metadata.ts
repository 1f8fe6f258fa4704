// The `kubernetes/...` metadata labels, which plugins such as `log` and `rewrite` can read (CoreDNS
// plugin/kubernetes/metadata.go).

import type { MetadataLabels } from '../../chain/plugin.ts'
import type { ClusterPod } from '../../kube/cluster-objects.ts'
import { type NameRequest, parseRequestName } from '../../kube/request-name.ts'
import type { ZoneIndex } from '../../kube/zone-index.ts'
import { isMulticlusterZone, type ZoneOptions } from '../../kube/zone-options.ts'
import { foldName, longestZone } from '../../message/name.ts'
import type { Query } from '../../message/query.ts'

/** Adds the labels that describe a query's client Pod and the parts of its name. */
export function kubernetesMetadata(index: ZoneIndex, options: ZoneOptions, query: Query, labels: MetadataLabels): void {
  const set = (label: string, value: string): void => void labels.set(`kubernetes/${label}`, () => value)
  const pod = options.podMode === 'verified' ? firstPod(index, query.client.address) : undefined
  if (pod !== undefined) {
    set('client-namespace', pod.namespace)
    set('client-pod-name', pod.name)
    for (const [key, value] of Object.entries(pod.labels ?? {})) set(`client-label/${key}`, value)
  }
  const name = foldName(query.name)
  const zone = longestZone(options.zones, name)
  if (zone === undefined) return
  const isMulticluster = isMulticlusterZone(options, zone)
  const request = parseRequestName(name, zone, { isMulticluster, hasZonalNames: options.hasZonalNames })
  if (request.kind === 'invalid') {
    set('parse-error', 'invalid query name')
    return
  }
  const service = request.kind === 'service' ? request : undefined
  set('port-name', service?.port ?? '')
  set('protocol', service?.protocol ?? '')
  set('endpoint', service?.endpoint ?? '')
  // For a Pod name, the `service` label contains the Pod's part of the name.
  set('service', request.kind === 'pod' ? request.pod : (service?.service ?? ''))
  set('namespace', request.kind === 'apex' ? '' : request.namespace)
  set('kind', kindLabelOf(request))
  if (isMulticluster) set('cluster', service?.cluster ?? '')
  if (options.hasZonalNames) set('zone', service?.zonal?.topologyZone ?? '')
}

/** Returns the DNS label before the zone: `svc`, `pod`, or nothing for the zone's apex. */
function kindLabelOf(request: NameRequest): string {
  if (request.kind === 'apex') return ''
  if (request.kind === 'namespace') return request.tree
  return request.kind === 'pod' ? 'pod' : 'svc'
}

function firstPod(index: ZoneIndex, address: string): ClusterPod | undefined {
  for (const pod of index.podsByAddress(address)) return pod
  return undefined
}
