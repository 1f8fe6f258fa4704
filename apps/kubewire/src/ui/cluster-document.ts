// The JSON document that `kubewire ui` serves to the browser, which simulates the cluster's DNS, kube-proxy and ingress
// controller from it. It contains the input (the objects of manifests or a live cluster) with Secrets redacted,
// and the flags that the simulation needs.

import type { Corefile, IngressOptions, Input, RuleFinding } from '@kubewire/analysis'
import type { KubeObject, Position, Problem } from '@kubewire/kube-model'

/** The content of `/cluster.json`. */
export interface ClusterDocument {
  /** The input as the command line names it, such as `examples/shop`. */
  readonly source: string
  /** Whether the objects come from a live cluster. If not, the simulation makes up missing addresses and endpoints. */
  readonly isCluster: boolean
  /** Whether the input is an environment of kubewire.yaml. */
  readonly isEnvironment?: boolean
  /** Whether the user declares the files to be the whole cluster. */
  readonly isComplete?: boolean
  /** The classes, Gateways and Services that the user declares to be private. */
  readonly private?: readonly string[] | undefined
  /** The keys and objects that the user declares to let nobody in. */
  readonly reviewed?: readonly string[] | undefined
  /** Increases whenever the input changes. */
  readonly generation: number
  /** The objects of the kinds that the DNS, proxy and ingress libraries read. */
  readonly objects: readonly KubeObject[]
  /** The objects of all other kinds, such as workloads and policies. */
  readonly others: readonly KubeObject[]
  /** Where each of `objects` and then of `others` was read. Present only if several directories define one object. */
  readonly placements?: readonly { readonly directory: string; readonly cluster: string | undefined }[]
  /** The values of `-n` and `-l`, which have not been applied to the objects. */
  readonly selection?: { readonly namespace: string; readonly selector: string }
  /** The namespace of a name that the user enters without one. */
  readonly namespace?: string
  /** The kinds that RBAC did not allow to be listed cluster-wide, each with the namespaces where listing succeeded. */
  readonly partial?: Input['partial']
  /** The charts and files that were not rendered. */
  readonly skipped?: Input['skipped']
  /** The problems found while reading the input. */
  readonly problems: readonly Problem[]
  /** The file and line of each object. `ref` identifies the object. */
  readonly positions: readonly (readonly [ref: string, position: Position])[]
  /** The date as `YYYY-MM-DD`, for findings that are suppressed until a date. */
  readonly today: string
  /**
   * The findings of `kubewire lint`. The server computes them, because the browser has neither the Secrets nor the
   * files.
   */
  readonly findings?: readonly RuleFinding[]
  readonly flags: DocumentFlags
  /** Why the input could not be read at all. The other fields then come from the last successful read, or are empty. */
  readonly failure?: string
}

/** The flags of `kubewire ui` that configure the simulated daemons. */
export interface DocumentFlags {
  /** The options of the ingress controller, parsed from the flags. */
  readonly ingressOptions?: IngressOptions
  readonly 'cluster-cidr': readonly string[]
  readonly 'masquerade-all': boolean
  /** The Corefile of `--corefile`. */
  readonly corefile?: Corefile
}
