// The `kubernetes/...` metadata labels, which plugins such as `log` and `rewrite` can read (CoreDNS
// plugin/kubernetes/metadata.go).

import type { MetadataLabels } from '../../chain/plugin.ts'
import type { ClusterPod } from '../../kube/cluster-objects.ts'
import { type NameRequest, parseRequestName } from '../../kube/request-name.ts'
import type { ZoneIndex } from '../../kube/zone-index.ts'
import { isMulticlusterZone, type ZoneOptions } from '../../kube/zone-options.ts'
import { foldName, longestZone } from '../../message/name.ts'
import type { Query } from '../../message/query.ts'

/**
 * Adds to `labels` the metadata about the Pod that sent a query, and about the parts of the queried name. For example,
 * `web.shop.svc.cluster.local` sets `kubernetes/service` to `web` and `kubernetes/namespace` to `shop`.
 */
export function kubernetesMetadata(index: ZoneIndex, options: ZoneOptions, query: Query, labels: MetadataLabels): void {
  const set = (label: string, value: string): void => void labels.set(`kubernetes/${label}`, () => value)
  // The client Pod is found by its IP address, which requires `pods verified` in the Corefile.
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
  // For a Pod name such as `10-0-0-1.shop.pod.cluster.local`, the `service` label is `10-0-0-1`.
  set('service', request.kind === 'pod' ? request.pod : (service?.service ?? ''))
  set('namespace', request.kind === 'apex' ? '' : request.namespace)
  set('kind', kindLabelOf(request))
  if (isMulticluster) set('cluster', service?.cluster ?? '')
  // A zonal name, such as `us-east-1a.pin._zone.web.shop.svc.cluster.local`, selects endpoints by topology zone. The
  // `zone` label is that topology zone, not the DNS zone.
  if (options.hasZonalNames) set('zone', service?.zonal?.topologyZone ?? '')
}

/** Returns `svc` or `pod`, whichever precedes the DNS zone, or an empty string if the name has no namespace. */
function kindLabelOf(request: NameRequest): string {
  if (request.kind === 'apex') return ''
  if (request.kind === 'namespace') return request.tree
  return request.kind === 'pod' ? 'pod' : 'svc'
}

function firstPod(index: ZoneIndex, address: string): ClusterPod | undefined {
  for (const pod of index.podsByAddress(address)) return pod
  return undefined
}
