// Defines a "release": a directory or chart to render, with its parameters. Flux Kustomizations, HelmReleases, Argo CD
// Applications and the sources of kubewire.yaml are all converted to this form. A Helm release is
// only one case of it.
import type { KubeObject, Position } from '@kubewire/kube-model'
import type { UnvalidatedFields } from '../fields.ts'

/** One directory or chart to render. */
export interface Release {
  /** The Flux or Argo CD object that defines the release, as `Kind namespace/name`, or else the source's path. */
  readonly name: string
  /** Where that object comes from: its manifest, or the kustomization or chart whose output contains it. */
  readonly position?: Position
  /** The tool that deploys it, if that is known. */
  readonly deployer?: 'flux' | 'argo'
  /** The source's path, relative to the repository root. */
  readonly path?: string | undefined
  /** Whether `path` must be a chart. Otherwise its files determine how it is rendered. */
  readonly isChart?: boolean
  /** A chart that is not in the repository. */
  readonly remoteChart?:
    | { readonly chart: string; readonly repo?: string; readonly version?: string | undefined }
    | undefined
  /** The digest of `remoteChart` in an OCI registry, which overrides its version. */
  readonly chartDigest?: string | undefined
  /** The namespace for objects that have none. */
  readonly namespace?: string | undefined
  /** The cluster that it is deployed to, if the repository has several. */
  readonly cluster?: string | undefined
  /** Fields to set in the source's kustomization. If it has none, one is generated for its files. */
  readonly kustomizeEdits?: UnvalidatedFields | undefined
  /** Kustomization fields to apply to the chart's output, in order. */
  readonly postRenderers?: readonly UnvalidatedFields[]
  /** Whether to skip components and values files that do not exist. */
  readonly ignoresMissingFiles?: boolean
  /** Whether the subdirectories of a plain directory (one that is neither a chart nor a kustomization) are read. */
  readonly isRecursive?: boolean | undefined
  /** Argo CD's globs for the files of a plain directory. */
  readonly includeGlob?: string | undefined
  readonly excludeGlob?: string | undefined
  /**
   * The `spec.ignore` of a Flux source: `.gitignore` patterns, relative to the repository root. The
   * `.sourceignore` files apply too, unless this is `undefined`.
   */
  readonly sourceIgnore?: string | undefined
  /** Whether `helm.valuesFiles` take the place of the chart's values.yaml, as in Flux. */
  readonly replacesDefaultValues?: boolean
  /** Flux's `postBuild` variables. */
  readonly variables?: { readonly [name: string]: string } | undefined
  readonly helm?: {
    /** Helm's release name. */
    readonly release: string
    readonly namespace?: string | undefined
    /** The values files, relative to the repository root. */
    readonly valuesFiles: readonly string[]
    /** For each of `valuesFiles`, whether it counts from the root of the remote chart instead. */
    readonly isInRemoteChart?: readonly boolean[]
    /** The text of further values files, in order. */
    readonly values: readonly string[]
    /** `KEY=VALUE` arguments for `--set` and `--set-string`. */
    readonly set: readonly string[]
    readonly setString: readonly string[]
  }
  /** Objects that the release creates in addition to its rendered output, such as its Namespace. */
  readonly extraObjects?: readonly KubeObject[]
  /**
   * Describes the source that the Flux or Argo CD object names, such as `./apps of GitRepository main`. Rendering does
   * not fetch that source, but assumes that its path is in this checkout.
   */
  readonly sourceDescription?: string
  /** The fields that the object sets and that may matter, but that rendering ignores, such as `spec.kubeConfig`. */
  readonly unevaluatedFields?: readonly string[]
  /** The object's spec without the fields that cannot affect networking. A diff compares it to detect changes. */
  readonly relevantSpec?: unknown
  /** If set, the release is not rendered, and this is the reason to report, such as `it uses a plugin`. */
  readonly whyNotRenderable?: string | undefined
}

/** Finds an object that has been read or rendered so far. */
export type ObjectLookup = (
  kind: unknown,
  name: unknown,
  namespace: unknown,
) => (KubeObject & { readonly spec?: unknown }) | undefined

/** The Flux or Argo CD object that defines a release. */
export interface ReleaseOwner {
  /** The object as `Kind namespace/name`. */
  readonly ref: string
  readonly name: string
  readonly namespace: string
}

/**
 * Reports whether a source path is the repository root. Every repository has a root, so such a path is no evidence that
 * the Flux or Argo CD object refers to this repository.
 */
export const isRootPath = (path: string): boolean => /^\.?\/?$/.test(path)

/** Escapes the commas in a value for Helm's `--set`, except those that are already escaped. */
export const escapeCommas = (value: unknown): string => String(value).replaceAll(/(?<!\\),/g, '\\,')
