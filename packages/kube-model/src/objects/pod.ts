import type { KubeObject } from './meta.ts'

/** A core/v1 Pod, with the fields that this project reads. */
export interface Pod extends KubeObject {
  readonly spec?: {
    readonly nodeName?: string
    readonly hostname?: string
    readonly subdomain?: string
    readonly hostNetwork?: boolean
    /** `ClusterFirst` if absent. With `hostNetwork`, that policy falls back to `Default`: the node's DNS settings. */
    readonly dnsPolicy?: string
    readonly dnsConfig?: PodDnsConfig
    readonly containers?: readonly PodContainer[]
    readonly initContainers?: readonly PodContainer[]
    readonly readinessGates?: readonly { readonly conditionType?: string }[]
  }
  readonly status?: {
    readonly phase?: string
    readonly podIP?: string
    readonly podIPs?: readonly { readonly ip?: string }[]
    readonly hostIP?: string
    readonly conditions?: readonly { readonly type?: string; readonly status?: string }[]
    readonly containerStatuses?: readonly {
      readonly name?: string
      readonly image?: string
      readonly imageID?: string
      readonly ready?: boolean
      readonly restartCount?: number
      readonly state?: ContainerState
      /** How the container's previous run ended. */
      readonly lastState?: ContainerState
    }[]
  }
}

/** The state of a container. At most one of the fields is set. */
interface ContainerState {
  readonly waiting?: { readonly reason?: string; readonly message?: string }
  readonly running?: { readonly startedAt?: string | Date }
  readonly terminated?: {
    readonly exitCode?: number
    readonly signal?: number
    readonly reason?: string
    readonly message?: string
    readonly startedAt?: string | Date
    readonly finishedAt?: string | Date
  }
}

/** A Pod's additions to its resolv.conf. */
export interface PodDnsConfig {
  readonly nameservers?: readonly string[]
  readonly searches?: readonly string[]
  readonly options?: readonly { readonly name?: string; readonly value?: string }[]
}

/** A container of a Pod. A Service's `targetPort` may refer to its named ports. */
export interface PodContainer {
  readonly name?: string
  readonly image?: string
  readonly ports?: readonly { readonly name?: string; readonly containerPort?: number; readonly protocol?: string }[]
  readonly command?: readonly string[]
  readonly args?: readonly string[]
  /** `Always` makes an init container a sidecar. */
  readonly restartPolicy?: string
  readonly env?: readonly { readonly name?: string; readonly value?: string }[]
}
