// What a hop returns: its findings, and where the connection goes next. Only the loop in hops.ts takes it there.

import type { Ip, ObjectRef, Service } from '@kubewire/kube-model'
import type { Privacy } from '../input/access.ts'
import type { KnownPod } from '../input/pod-index.ts'
import type { Direction, Flow, Peer } from '../policy/network-policy.ts'
import type { BackendReference, WebRequest } from './entrance.ts'
import { either, type Hop, shared } from './hop.ts'
import type { Lookup } from './look-up.ts'
import type { Target } from './read-question.ts'

/** What each hop is given. */
export interface Legs {
  readonly namedService: { readonly from: Peer; readonly target: Target; readonly namespace: string }
  readonly name: { readonly from: Peer; readonly target: Target; readonly lookup: Lookup }
  readonly publicName: { readonly from: Peer; readonly target: Target; readonly name: string }
  /** `named` is the Service whose name resolved to the address. */
  readonly address: {
    readonly from: Peer
    readonly target: Target
    readonly ip: Ip
    readonly named?: ObjectRef | undefined
  }
  readonly entrance: { readonly from: Peer; readonly entrance: Entrance; readonly request: WebRequest }
  readonly service: ServiceCall
  readonly policy: {
    readonly flow: Flow
    readonly directions: readonly Direction[]
    readonly call?: ServiceCall | undefined
  }
  readonly endpoint: { readonly flow: Flow; readonly call?: ServiceCall | undefined }
  /** `visited` are the requests that have redirected to this one. */
  readonly route: {
    readonly entrance: Entrance
    readonly controller: Peer
    readonly request: WebRequest
    readonly visited?: readonly string[]
  }
  readonly backend: { readonly from: Peer; readonly reference: BackendReference }
}

/** A connection to a Service. */
export interface ServiceCall {
  readonly from: Peer
  readonly service: Service
  /** The Service's port, also where the client uses its node port. */
  readonly port: number
  readonly protocol: string
  /** `endpoints` is a proxy that connects to them itself. */
  readonly via: 'clusterIP' | 'loadBalancer' | 'nodePort' | 'endpoints'
  /** The address, if the client uses a certain one. */
  readonly ip?: Ip | undefined
  /** The node whose rules the packet meets, if that is given. Default: that of the client or of the address. */
  readonly node?: string
  /** Absent if the endpoint is the end of the path. */
  readonly purpose?: Purpose
}

/** What an endpoint is asked to do. */
export type Purpose =
  | { readonly kind: 'dns' }
  /** The endpoints are the controller of this entrance. */
  | { readonly kind: 'entrance'; readonly entrance: Entrance; readonly request: WebRequest }
  /** The endpoints may be some controller. `hasHost` is false for `svc/NAME`, by which no rule can be chosen. */
  | { readonly kind: 'request'; readonly request: WebRequest; readonly hasHost: boolean }

/** One Ingress class or Gateway that has a claim to the request's host. */
export interface Entrance {
  /** Such as `the controller of class nginx`. */
  readonly name: string
  /** It names a class or Gateway that the nginx simulation was not made for. */
  readonly isOther: boolean
  /** It is served by the simulated controller, on that controller's own address. */
  readonly isShared: boolean
  /** 0 for an exact host, 1 for a wildcard, 2 for a rule without a host; more for a weaker claim. */
  readonly rank: number
  /** The controller's Pods, as far as the input has them. */
  readonly pods: readonly KnownPod[]
  /** Its addresses and host names, from status and spec. */
  readonly addresses: readonly string[]
  /** The Gateway, and the Services that its controller has created for it. */
  readonly gateway?: { readonly ref: ObjectRef; readonly services: readonly Service[] }
  /** Whether its load balancer is private, and the object that says so. */
  readonly privacy?: Privacy & { readonly object: ObjectRef }
  /** What it does on the port; `undefined` if it has no listener there. */
  readonly carries: 'requests' | 'streams' | undefined
  /** The hops from the controller on. */
  route(controller: Peer, request: WebRequest): RouteResult
}

/** What a controller does with a request. */
export interface RouteResult {
  readonly hops: Plan
  /** The URL of a redirect. */
  readonly location?: string | undefined
  /** What a backend gets, if that is known. */
  sends?(service: Service): SentRequest
  readonly limits?: ResponseLimits | undefined
}

/** Beyond these, nginx answers 502 or 504 in place of the backend. */
export interface ResponseLimits {
  /** `proxy-buffer-size`. */
  readonly headerBytes: number
  /** `proxy-read-timeout`. */
  readonly readSeconds: number
}

/** What a controller sends to a backend. `tcp` stands for any protocol other than HTTP/1.1, such as gRPC or FastCGI. */
export interface SentRequest {
  readonly kind: 'http' | 'https' | 'tcp'
  readonly host: string
  readonly path: string
}

/** The way to one hop. */
export interface Leg<Name extends keyof Legs = keyof Legs> {
  readonly hop: Name
  readonly given: Legs[Name]
}

/** Several ways that are each followed to their end. `join` says how the connection goes on. */
export interface Fork {
  readonly branches: readonly Plan[]
  join(paths: readonly (readonly Hop[])[]): Plan
}

/** In order. After a failure, no further leg or fork is followed. */
export type Plan = readonly (Hop | Leg | Fork)[]

/** On to a hop. */
export function next<Name extends keyof Legs>(hop: Name, given: Legs[Name]): Leg {
  return { hop, given }
}

/** Ways that each get some of the connections. */
export function split(branches: readonly Plan[], noun: string): Fork {
  return { branches, join: (paths) => shared(paths, noun) }
}

/** Ways of which the input does not say which is taken. */
export function oneOf(branches: readonly Plan[], what: string, fix: string): Fork {
  return { branches, join: (paths) => either(paths, what, fix) }
}

/** Follows a plan, and goes on with what `then` makes of its hops. */
export function after(plan: Plan, then: (hops: readonly Hop[]) => Plan): Fork {
  return { branches: [plan], join: ([hops = []]) => then(hops) }
}

/**
 * The policies on both sides of a flow, and then its destination.
 *
 * @param seenAs - the client that the destination's policies see, if SNAT replaces its address
 */
export function toEndpoint(flow: Flow, call?: ServiceCall, seenAs?: Peer): Plan {
  const { from, to } = flow
  // A Pod cannot block itself. Through a Service, plugins differ.
  const isSelf = from.kind === 'pod' && to.kind === 'pod' && from.pod === to.pod
  const isExempt = isSelf && (call === undefined || call.service.spec?.clusterIP === 'None')
  const policies =
    seenAs === undefined
      ? [next('policy', { flow, call, directions: isExempt ? [] : ['egress', 'ingress'] })]
      : [
          next('policy', { flow, call, directions: ['egress'] }),
          next('policy', { flow: { ...flow, from: seenAs }, call, directions: ['ingress'] }),
        ]
  return [...policies, next('endpoint', { flow, call })]
}
