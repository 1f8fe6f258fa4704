// Which of Kubernetes' [sig-network] specs run. docs/compat/kubernetes-e2e.md lists the same exclusions.

const groups =
  /^\[sig-network\] (Services|DNS|EndpointSlice|Conntrack|KubeProxy|Networking|Traffic Distribution|\[Feature:IPv6DualStack\])/

const exclusions: readonly (readonly [RegExp, string])[] = [
  [/Internet connection|should forward (PTR records|externalname) lookup/, 'names hosts on the Internet'],
  [/\[Provider:/, "needs a cloud provider's hosts or SSH"],
  [/Feature:SCTPConnectivity/, 'needs SCTP sockets, which the kernel may not have'],
  [/restarting apiserver/, 'needs the API server to run as a Pod'],
  [/evicted pods/, 'needs ephemeral storage limits, which are off on the built-in nodes'],
  [/IPerf2/, 'measures the bandwidth of the Pod network'],
]

/** Undefined for a spec that is not about DNS or the Service proxy. */
export function groupOf(spec: string): string | undefined {
  return groups.exec(spec)?.[1]
}

/** A dual-stack cluster runs the specs that need one, and the other clusters run the rest. */
export function fitsCluster(spec: string, familyCount: number): boolean {
  return spec.includes('[Feature:IPv6DualStack]') === familyCount > 1
}

export function whyExcluded(spec: string): string | undefined {
  return exclusions.find(([pattern]) => pattern.test(spec))?.[1]
}

/** The last one must finish within a Pod's 100 seconds of termination, which a busy machine does not manage. */
export function mustRunAlone(spec: string): boolean {
  return /\[(Serial|Disruptive)\]|fallback to local terminating.*externalTrafficPolicy=Local/.test(spec)
}

/** These mostly wait, for minutes, so they start first. */
export function isSlow(spec: string): boolean {
  return /\[Slow\]|affinity timeout/.test(spec)
}
