// Defines a "release": a directory or chart to render, with its parameters. Flux Kustomizations, HelmReleases, Argo CD
// Applications and the sources of kubewire.yaml are all converted to this form.
import type { KubeObject, Position } from '@kubewire/kube-model'
import type { Fields } from './fields.ts'

/** One directory or chart to render. */
export interface Release {
  /** The object that defines the release, as formatted by `printRef`, or else the source's path. */
  readonly name: string
  /** The file that contains that object, or the kustomization that renders it. */
  readonly position?: Position
  /** The source's path, relative to the repository root. */
  readonly path?: string | undefined
  /** Whether `path` must be a chart. Otherwise its files determine how it is rendered. */
  readonly isChart?: boolean
  /** A chart that is not in the repository. */
  readonly remote?:
    | { readonly chart: string; readonly repo?: string; readonly version?: string | undefined }
    | undefined
  /** The namespace for objects that have none. */
  readonly namespace?: string | undefined
  /** The cluster that it is deployed to, if the repository has several. */
  readonly cluster?: string | undefined
  /** Fields to set in the source's kustomization. If it has none, one is generated for its files. */
  readonly edits?: Fields | undefined
  /** Kustomization fields to apply to the chart's output, in order. */
  readonly postRenderers?: readonly Fields[]
  /** Whether to skip components and values files that do not exist. */
  readonly ignoresMissing?: boolean
  readonly isRecursive?: boolean | undefined
  /** Argo CD's globs for the files of a plain directory. */
  readonly include?: string | undefined
  readonly exclude?: string | undefined
  /**
   * The `.gitignore` patterns of a Flux source, relative to the repository root. `''` means those of `.sourceignore`.
   */
  readonly sourceIgnore?: string | undefined
  /** Flux's `postBuild` variables. */
  readonly variables?: { readonly [name: string]: string } | undefined
  readonly helm?: {
    readonly release: string
    readonly namespace?: string | undefined
    /** The values files, relative to the repository root. */
    readonly files: readonly string[]
    /** The text of further values files, in order. */
    readonly values: readonly string[]
    readonly set: readonly string[]
    readonly setString: readonly string[]
  }
  /** Objects that the release creates in addition to its rendered output, such as its Namespace. */
  readonly extra?: readonly KubeObject[]
  /**
   * Describes the source that the Flux or Argo CD object names, such as `./apps of GitRepository main`. Rendering does
   * not fetch that source, but assumes that its path is in this checkout.
   */
  readonly origin?: string
  /** The paths of the spec fields that are set but not evaluated. */
  readonly unread?: readonly string[]
  /** The spec without the fields that cannot affect networking. */
  readonly relevant?: unknown
  /** Why the release cannot be rendered as it would be deployed. */
  readonly obstacle?: string | undefined
}

/** Finds an object that has been read or rendered so far. */
export type ObjectLookup = (
  kind: unknown,
  name: unknown,
  namespace: unknown,
) => (KubeObject & { readonly spec?: unknown }) | undefined

/** The Flux or Argo CD object that defines a release. */
export interface Owner {
  /** The object as formatted by `printRef`. */
  readonly ref: string
  readonly name: string
  readonly namespace: string
}

/**
 * Reports whether a source path is the repository root. Every repository has a root, so such a path is no evidence that
 * the Flux or Argo CD object refers to this repository.
 */
export const isRoot = (path: string): boolean => /^\.?\/?$/.test(path)

/** Escapes the commas in a value for Helm's `--set`. */
export const escapeCommas = (value: unknown): string => String(value).replaceAll(/(?<!\\),/g, '\\,')
