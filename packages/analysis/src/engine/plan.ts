// `kubewire explain` follows a connection in steps, such as the DNS lookup, the Service and the NetworkPolicy check.
// This file defines what the steps take and return. Steps never call each other. Each returns a `StepPlan`, which lists
// finished results (`Hop`), steps still to run (`PendingStep`) and branches (`Fork`); `runPlan` in hops.ts runs it.
// A `Flow` is one connection, and a `FlowEnd` is one of its ends.

import { type Ingress, type Ip, type ObjectRef, parseIp, type Service } from '@kubewire/kube-model'
import type { Decision } from '@kubewire/nginx-gen/internal'
import type { InferredController } from '../cluster/controllers.ts'
import type { Doubt } from '../cluster/doubt.ts'
import type { Installation } from '../cluster/installations.ts'
import type { KnownPod } from '../input/known-pods.ts'
import type { ServiceEntryPoint } from '../input/service-entry-points.ts'
import type { Direction, Flow, FlowEnd } from '../policy/network-policy.ts'
import type { PrivateScope } from './access/balancer-scope.ts'
import { combineAlternatives, combineTrafficShares } from './combine-paths.ts'
import type { SimulatedLookup } from './dns/look-up.ts'
import type { Hop } from './hop.ts'
import type { ConnectionTarget } from './read-question.ts'
import type { BackendReference, WebRequest } from './web/web-request.ts'

/** The input of each step, by step name. */
export interface StepInputs {
  /** Chooses the address that the client would use for a destination given as `svc/NAMESPACE/NAME`. */
  readonly namedService: { readonly from: FlowEnd; readonly target: ConnectionTarget; readonly namespace: string }
  /** Evaluates the client's DNS lookup. */
  readonly name: { readonly from: FlowEnd; readonly target: ConnectionTarget; readonly lookup: SimulatedLookup }
  /** Finds the Ingress class, Gateway or Service that publishes a name which the cluster DNS does not answer. */
  readonly publicName: { readonly from: FlowEnd; readonly target: ConnectionTarget; readonly name: string }
  /**
   * Finds what an IP address belongs to. `resolvedServiceRef` is the Service whose DNS name resolved to the address.
   */
  readonly address: {
    readonly from: FlowEnd
    readonly target: ConnectionTarget
    readonly ip: Ip
    readonly resolvedServiceRef?: ObjectRef | undefined
  }
  /** The client connects to an ingress controller or Gateway. */
  readonly entryPoint: { readonly from: FlowEnd; readonly entryPoint: EntryPoint; readonly request: WebRequest }
  /** Applies kube-proxy's rules, and finds the endpoints. */
  readonly service: ServiceCall
  /** Applies NetworkPolicy. `call`, here and in `endpoint`, is the connection to the Service that led to the flow. */
  readonly policy: {
    readonly flow: Flow
    readonly directions: readonly Direction[]
    readonly call?: ServiceCall | undefined
  }
  /** Checks the Pod or address that receives the connection. */
  readonly endpoint: { readonly flow: Flow; readonly call?: ServiceCall | undefined }
  /** Routes the request in the controller. `visitedRequestKeys` lists the earlier requests of a redirect chain. */
  readonly route: {
    readonly entryPoint: EntryPoint
    readonly controller: FlowEnd
    readonly request: WebRequest
    readonly visitedRequestKeys?: readonly string[]
  }
  /** Resolves the Service port that a rule refers to. */
  readonly backend: { readonly from: FlowEnd; readonly reference: BackendReference }
}

/** A connection to a Service. */
export interface ServiceCall {
  readonly from: FlowEnd
  readonly service: Service
  /** The Service's `port`, even if the client connects to the node port. */
  readonly port: number
  readonly protocol: string
  /**
   * How the client addresses the Service. `endpoints` means that it connects to the endpoints directly, as an ingress
   * controller does.
   */
  readonly via: 'clusterIP' | 'loadBalancer' | 'nodePort' | 'endpoints'
  /** The destination address, if the client uses a specific one. */
  readonly ip?: Ip | undefined
  /**
   * The node whose kube-proxy rules apply. Defaults to the node that owns the node port's address, or else the client's
   * node.
   */
  readonly node?: string
  /** What the endpoint does with the connection. Absent if the path ends at the endpoint. */
  readonly endpointRole?: EndpointRole
}

/** Returns how a client addresses an entry point. kube-proxy treats an external IP like that of a load balancer. */
export function addressOfEntryPoint(entryPoint: ServiceEntryPoint): Pick<ServiceCall, 'via' | 'ip'> {
  return entryPoint.kind === 'externalIP'
    ? { via: 'loadBalancer', ip: parseIp(entryPoint.address) }
    : { via: entryPoint.kind }
}

/** The role of a Service's endpoints in a path: DNS server, known controller, or possible controller. */
export type EndpointRole =
  | { readonly kind: 'dns' }
  /** The endpoints are the controller of this Ingress class or Gateway. */
  | { readonly kind: 'entryPoint'; readonly entryPoint: EntryPoint; readonly request: WebRequest }
  /**
   * The endpoints may turn out to be a controller. `hasHost` is false for a `svc/NAME` destination without a Host
   * header, for which no HTTP rule can be chosen.
   */
  | { readonly kind: 'request'; readonly request: WebRequest; readonly hasHost: boolean }

/**
 * An Ingress class or Gateway that could receive a request. The "main controller" below is that of the requested
 * class, by default `nginx`.
 */
export interface EntryPoint {
  /** A description for messages, such as `the controller of class nginx`. */
  readonly name: string
  /** True for a class or Gateway that the main controller does not serve. */
  readonly hasOtherController: boolean
  /** True if the controller may be a cloud's load balancer, whose proxies are not Pods. */
  readonly mayBeCloudService: boolean
  /** The simulated controller, if it serves this class or Gateway on its own HTTP and HTTPS ports. */
  readonly nginxController: InferredController | undefined
  /**
   * How closely it matches the host: 0 for an exact host, 1 for a wildcard, 2 for a rule without a host, and higher for
   * weaker matches.
   */
  readonly hostMatchRank: number
  /** The controller's Pods that are in the input. */
  readonly pods: readonly KnownPod[]
  /** Its IP addresses and host names, from `status` and `spec`. */
  readonly addresses: readonly string[]
  /** The Gateway, and the Services that its controller created for it. */
  readonly gateway?: {
    readonly ref: ObjectRef
    readonly services: readonly Service[]
    /** True if ingress-ts creates a Service for it, which is not in the input. */
    readonly hasGeneratedService: boolean
  }
  /** The Ingresses of the class that match the host. */
  readonly ingresses: readonly Ingress[]
  /** The entries of the setting `private` that name it. */
  readonly names: readonly string[]
  /** Returns the unrendered releases of its controller, if that has no Pods in the input. */
  releases(): readonly Installation[]
  /** Returns why its address is private. Undefined if it is public, or if its load balancers' Services decide that. */
  scope(): PrivateScope | undefined
  /**
   * Whether the port serves HTTP requests or TLS, TCP or UDP streams. Undefined if there is no listener on the port.
   */
  readonly trafficKind: 'requests' | 'streams' | undefined
  /** Routes a request that has arrived at the controller. */
  route(controller: FlowEnd, request: WebRequest): RouteResult
}

/** What a controller does with a request. */
export interface RouteResult {
  readonly plan: StepPlan
  /** What the simulated nginx does with a request for an Ingress. */
  readonly decision?: Decision | undefined
  /** The target URL, if the response is a redirect. */
  readonly redirectUrl?: string | undefined
  /** Returns the request that a backend Service receives. Absent if that is not known. */
  backendRequestFor?(service: Service): BackendRequest
  readonly responseLimits?: ResponseLimits | undefined
}

/** The limits on a backend's response. nginx answers 502 or 504 if one is exceeded. */
export interface ResponseLimits {
  /** The maximum size of the response headers, from `proxy-buffer-size`. */
  readonly headerBytes: number
  /** The read timeout, from `proxy-read-timeout`. */
  readonly readSeconds: number
}

/**
 * The request that a controller sends to a backend. `tcp` represents any protocol other than HTTP/1.1, such as gRPC or
 * FastCGI.
 */
export interface BackendRequest {
  readonly kind: 'http' | 'https' | 'tcp'
  readonly hostHeader: string
  readonly path: string
}

/** A step that is still to be run, with its input. */
export interface PendingStep<Name extends keyof StepInputs = keyof StepInputs> {
  readonly stepName: Name
  readonly stepInput: StepInputs[Name]
}

/**
 * Branches that are each followed to their end. `join` then combines their hops into the plan that continues the path.
 */
export interface Fork {
  readonly branches: readonly StepPlan[]
  join(paths: readonly (readonly Hop[])[]): StepPlan
}

/** The items of a path, in order. After a failing hop, `runPlan` runs no further step or fork. */
export type StepPlan = readonly (Hop | PendingStep | Fork)[]

/** Creates a plan item that schedules a step. The step does not run until `runPlan` reaches it. */
export function nextStep<Name extends keyof StepInputs>(stepName: Name, stepInput: StepInputs[Name]): PendingStep {
  return { stepName, stepInput }
}

/**
 * Creates a fork whose branches each get a share of the connections. `noun` names the branches in messages, such as
 * `endpoints`.
 */
export function splitTraffic(branches: readonly StepPlan[], noun: string): Fork {
  return { branches, join: (paths) => combineTrafficShares(paths, noun) }
}

/** Creates a fork for alternatives when the input does not show which one applies. */
export function forkAlternatives(branches: readonly StepPlan[], doubt: Doubt): Fork {
  return { branches, join: (paths) => combineAlternatives(paths, doubt) }
}

/** Creates a fork that runs `plan`, and continues with the plan that `then` builds from its hops. */
export function continueAfter(plan: StepPlan, then: (hops: readonly Hop[]) => StepPlan): Fork {
  return { branches: [plan], join: ([hops = []]) => then(hops) }
}

/**
 * Returns the plan that checks the client's egress policies and the destination's ingress policies, and then the
 * destination itself.
 *
 * @param snatSource - The source that the ingress policies see, if SNAT replaces the client's address.
 */
export function planEndpointArrival(flow: Flow, call?: ServiceCall, snatSource?: FlowEnd): StepPlan {
  const { from, to } = flow
  // NetworkPolicy cannot block a Pod's connection to itself, whether direct or through a headless Service. Through a
  // cluster IP, that depends on the network plugin, so the policies are still checked.
  const isSelf = from.kind === 'pod' && to.kind === 'pod' && from.pod === to.pod
  const skipsPolicies = isSelf && (call === undefined || call.service.spec?.clusterIP === 'None')
  const policies =
    snatSource === undefined
      ? [nextStep('policy', { flow, call, directions: skipsPolicies ? [] : ['egress', 'ingress'] })]
      : [
          nextStep('policy', { flow, call, directions: ['egress'] }),
          nextStep('policy', { flow: { ...flow, from: snatSource }, call, directions: ['ingress'] }),
        ]
  return [...policies, nextStep('endpoint', { flow, call })]
}
