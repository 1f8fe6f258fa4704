// What a command is asked about: objects, with what was found wrong or assumed, and where each stands.

import type { ClusterSnapshot, KubeObject, ObjectRef, Position, Problem } from '@kubewire/kube-model'

/** What was read; the snapshot holds defaults and assumptions, the objects do not. */
export interface Input {
  readonly objects: readonly KubeObject[]
  readonly snapshot: ClusterSnapshot
  readonly problems: readonly Problem[]
  /** The file position of each object, keyed by `printRef`; empty for a cluster. */
  readonly positions: ReadonlyMap<string, Position>
  /**
   * The file position of a field, given an object's `printRef` and a path such as `spec.ports[0]`; absent for a
   * cluster.
   */
  readonly positionOf?: (ref: string, path: string) => Position | undefined
  /** Read from a running cluster. */
  readonly isCluster?: boolean
  /** For a cluster: the kinds that could not be listed everywhere, each with the namespaces in which it was. */
  readonly partial?: { readonly [kind: string]: readonly string[] }
  /** For a cluster: whether it was asked for objects of this kind and namespace. Others may exist there. */
  readonly wasAskedFor?: (object: KubeObject) => boolean
  /** For a cluster: the namespace of the kubeconfig context. */
  readonly namespace?: string
  readonly skipped?: readonly Skipped[]
  /** Each directory on its own. Present if several define one object, as the environments of a repository do. */
  readonly directories?: () => readonly Input[]
  /** For one of `directories`: its path. */
  readonly directory?: string
  /** For one of `directories`: the cluster that Flux or Argo CD deploys it to, if the repository has several. */
  readonly cluster?: string
  /** How each directory, file and release came to be read. A change of that is a change that no object shows. */
  readonly origins?: ReadonlyMap<string, string>
  /** The values whose change a diff from this input does not count, such as `image.tag`. */
  readonly harmlessValues?: readonly string[]
  /** The Pod networks, if they are declared. */
  readonly podCidrs?: readonly string[]
  /** For an environment: the files and charts that it was rendered from, by their paths in the repository. */
  readonly readPaths?: readonly string[]
  /** For an environment: the Flux variables in its networking objects that have no value. */
  readonly unresolvedVariables?: readonly string[]
  /** The templates of the charts that were rendered. */
  readonly templates?: readonly { readonly id: string; readonly text: string; readonly hasOutput: boolean }[]
  /** With `-n` or `-l`: what was read in whole, and whether an object is among those that were asked for. */
  readonly selected?: { readonly whole: Input; readonly holds: (ref: ObjectRef) => boolean }
}

/** Why a file or object is not analysed. */
export type SkipReason =
  | 'not-manifest'
  | 'encrypted'
  | 'invalid'
  | 'kustomization'
  | 'patch'
  | 'chart'
  | 'release'
  | 'template'
  | 'remote'
  | 'unlisted'
  | 'field'
  | 'submodule'

/** A file, directory or object that is not analysed. */
export interface Skipped {
  readonly name: string
  readonly reason: SkipReason
  /** Why rendering failed or was not tried. */
  readonly why?: string
  /** What identifies it in another copy of the files; default: `name`. */
  readonly id?: string
  /** Changes when its content does. Absent if its content has no effect on networking. */
  readonly digest?: string
  /** The same for each value in it, by its path. If present, a diff compares these, so comments and key order do not count. */
  readonly values?: { readonly [path: string]: string }
  /** The namespace in which it may define NetworkPolicies, or `*` for any. */
  readonly policiesIn?: string
  /** The host names that it mentions, and so may serve. */
  readonly hosts?: readonly string[]
  /** The namespaces of the objects that were rendered without it, and so may differ from what is deployed. */
  readonly alters?: readonly string[]
}

/** Whether a problem means that part of the input could not be read. */
export function isUnreadable({ code }: Problem): boolean {
  return (
    code.startsWith('MODEL_') || code.startsWith('IPT_SAVE_') || ['CLI_OBJECT_SHAPE', 'CLI_NOT_RENDERED'].includes(code)
  )
}
