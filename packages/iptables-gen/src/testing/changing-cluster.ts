// A small cluster that property tests mutate step by step, to check that rules which are updated incrementally equal
// rules built from scratch. Its changes cover Service types, traffic policy, session affinity, ports and endpoints.

import { type EndpointSlice, type Service, snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import type { ProxySnapshot } from '../proxy/changed-inputs.ts'

/** The maximum number of Services in a `ChangingCluster`. */
export const maxServiceCount = 6

/** A change that replaces one Service, replaces its endpoints, or deletes it. Deletion keeps its EndpointSlice. */
export interface ServiceMutation {
  /** Selects the Service, which is named `shop/s<index>`. */
  readonly serviceIndex: number
  readonly kind: 'service' | 'endpoints' | 'gone'
  readonly type: 'ClusterIP' | 'NodePort' | 'LoadBalancer'
  /** Sets `externalTrafficPolicy: Local`, except on a ClusterIP Service. A LoadBalancer also gets source ranges. */
  readonly hasLocalPolicy: boolean
  /** Whether the Service has `sessionAffinity: ClientIP`. */
  readonly hasSessionAffinity: boolean
  /** Adds a UDP port, and an external IP that all such Services share. */
  readonly hasTwoPorts: boolean
  /** The last octet of each endpoint's address. Odd ones are on the node `edge-1`, and even ones on `edge-2`. */
  readonly endpointOctets: readonly number[]
}

/**
 * `decodeMutation` takes an integer from 0 to `mutationCount - 1`. The count is the product of its choices: the
 * Service, 4 entries for the kind of change, 3 Service types, 2^3 combinations of flags and 2^9 subsets of endpoints.
 */
export const mutationCount: number = maxServiceCount * 4 * 3 * 8 * 512

/** Decodes an integer into a change, so that a test can generate changes from random numbers. */
export function decodeMutation(code: number): ServiceMutation {
  let rest = code
  // Takes one choice from the number: the remainder is the choice, and the quotient is left for the later ones.
  const takeChoice = (choices: number): number => {
    const choice = rest % choices
    rest = Math.floor(rest / choices)
    return choice
  }
  const pick = <T>(choices: readonly [T, ...T[]]): T => choices[takeChoice(choices.length)] ?? choices[0]
  const takeFlag = (): boolean => takeChoice(2) === 1
  return {
    serviceIndex: takeChoice(maxServiceCount),
    // `endpoints` is listed twice to make it the most frequent change.
    kind: pick(['service', 'endpoints', 'endpoints', 'gone']),
    type: pick(['ClusterIP', 'NodePort', 'LoadBalancer']),
    hasLocalPolicy: takeFlag(),
    hasSessionAffinity: takeFlag(),
    hasTwoPorts: takeFlag(),
    endpointOctets: Array.from({ length: 9 }, (_, i) => i + 1).filter(takeFlag),
  }
}

/**
 * The Services and EndpointSlices of a test cluster. `apply` makes a change and returns the Service's `namespace/name`.
 */
export class ChangingCluster {
  readonly services: Map<string, Service> = new Map()
  readonly slices: Map<string, EndpointSlice> = new Map()

  apply({ serviceIndex, kind, ...shape }: ServiceMutation): string {
    const key = `shop/s${serviceIndex}`
    if (kind === 'gone') this.services.delete(key)
    if (kind === 'service') this.services.set(key, buildService(key, serviceIndex, shape))
    if (kind === 'endpoints')
      this.slices.set(
        key,
        endpointSlice(
          key,
          shape.endpointOctets.map((n) => ({
            addresses: [`10.244.${serviceIndex}.${n}`],
            nodeName: n % 2 ? 'edge-1' : 'edge-2',
          })),
          { ports: [{ name: 'http', port: 8080 }] },
        ),
      )
    return key
  }

  snapshot(): ProxySnapshot {
    return snapshotOf([...this.services.values(), ...this.slices.values()])
  }

  slicesOf(key: string): readonly EndpointSlice[] {
    const slice = this.slices.get(key)
    return slice === undefined ? [] : [slice]
  }
}

function buildService(key: string, index: number, shape: Omit<ServiceMutation, 'serviceIndex' | 'kind'>): Service {
  const nodePort = shape.type === 'ClusterIP' ? {} : { nodePort: 30_000 + index }
  return service(
    key,
    {
      type: shape.type,
      clusterIP: `10.96.0.${index + 1}`,
      ports: [
        { name: 'http', port: 80, ...nodePort },
        ...(shape.hasTwoPorts ? [{ name: 'dns', port: 53, protocol: 'UDP' as const }] : []),
      ],
      ...(shape.hasSessionAffinity ? { sessionAffinity: 'ClientIP' } : {}),
      // The shared external IP makes several Services compete for one address and port.
      ...(shape.hasTwoPorts ? { externalIPs: ['192.0.2.200'] } : {}),
      ...(shape.hasLocalPolicy && shape.type !== 'ClusterIP' ? { externalTrafficPolicy: 'Local' } : {}),
      ...(shape.hasLocalPolicy && shape.type === 'LoadBalancer'
        ? { loadBalancerSourceRanges: ['203.0.113.0/24'] }
        : {}),
    },
    shape.type === 'LoadBalancer' ? { status: { loadBalancer: { ingress: [{ ip: `198.51.100.${index + 1}` }] } } } : {},
  )
}
