// Source: k8s.io/endpointslice 0.37 (utils.go, trafficdist) and KEP-3015.

type EndpointTopology = {
  readonly nodeName?: string
  readonly zone?: string
  readonly hints?: { readonly forZones?: { name: string }[]; readonly forNodes?: { name: string }[] }
}

/**
 * Returns the node, zone and topology hints that the EndpointSlice controller gives a Pod's endpoint.
 *
 * @param distribution - the Service's `spec.trafficDistribution`
 * @param nodeName - empty if the Pod is not scheduled
 */
export function buildEndpointTopology(
  distribution: string | undefined,
  nodeName: string,
  zone: string | undefined,
): EndpointTopology {
  if (nodeName === '') return {}
  const placement = zone === undefined ? { nodeName } : { nodeName, zone }
  const zoneHints = zone === undefined ? {} : { forZones: [{ name: zone }] }
  if (distribution === 'PreferSameNode')
    return { ...placement, hints: { ...zoneHints, forNodes: [{ name: nodeName }] } }
  const prefersZone = distribution === 'PreferClose' || distribution === 'PreferSameZone'
  return prefersZone && zone !== undefined ? { ...placement, hints: zoneHints } : placement
}
