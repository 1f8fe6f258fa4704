// Builds the iptables matches that distinguish Pod traffic from other traffic, according to kube-proxy's
// `detectLocalMode`. As in kube-proxy, "local" traffic means traffic from Pods. `asPrefix` makes a match print its
// prefix length even for a single address, as in `-s 10.0.0.1/32`.

import type { Cidr } from '@kubewire/kube-model'
import type { Match } from '../match/registry.ts'

/** How to recognize traffic from Pods: by source CIDR or by input interface. */
export type LocalDetector =
  | { readonly kind: 'cidr'; readonly cidr: Cidr }
  /** An interface name, or a name prefix followed by `+`. */
  | { readonly kind: 'interface'; readonly name: string }

/** Returns the match for traffic from Pods. */
export function podTrafficMatch(detector: LocalDetector): Match {
  return detector.kind === 'cidr'
    ? { kind: 'source', cidr: detector.cidr, asPrefix: true }
    : { kind: 'in-interface', name: detector.name }
}

/** Returns the match for traffic that is not from Pods. */
export function nonPodTrafficMatch(detector: LocalDetector): Match {
  return detector.kind === 'cidr'
    ? { kind: 'source', negated: true, cidr: detector.cidr, asPrefix: true }
    : { kind: 'in-interface', negated: true, name: detector.name }
}
