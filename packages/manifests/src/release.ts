// What Flux Kustomizations and HelmReleases and Argo CD Applications deploy, in one form.
import type { KubeObject, Position } from '@kubewire/kube-model'
import type { Fields } from './fields.ts'

/** One directory or chart to render. */
export interface Release {
  /** The object that asks for it, as `printRef` spells it. */
  readonly name: string
  /** The file that holds that object, or the kustomization that renders it. */
  readonly position?: Position
  /** From the root of the repository. */
  readonly path?: string | undefined
  /** `path` must be a chart. Otherwise its files decide what it is. */
  readonly isChart?: boolean
  /** A chart that is not in the repository. */
  readonly remote?:
    | { readonly chart: string; readonly repo?: string; readonly version?: string | undefined }
    | undefined
  /** For objects that name none. */
  readonly namespace?: string | undefined
  /** The cluster that it is deployed to, if the repository has several. */
  readonly cluster?: string | undefined
  /** Fields to set in its kustomization, or in one over its files. */
  readonly edits?: Fields | undefined
  /** The fields of kustomizations to apply to its chart's output, in order. */
  readonly postRenderers?: readonly Fields[]
  /** Components and values files that do not exist are skipped. */
  readonly ignoresMissing?: boolean
  readonly isRecursive?: boolean | undefined
  /** Argo CD's globs for the files of a plain directory. */
  readonly include?: string | undefined
  readonly exclude?: string | undefined
  /** The `.gitignore` patterns of a Flux source, which count from the root of the repository. */
  readonly sourceIgnore?: string | undefined
  /** Flux's `postBuild` variables. */
  readonly variables?: { readonly [name: string]: string } | undefined
  readonly helm?: {
    readonly release: string
    readonly namespace?: string | undefined
    /** From the root of the repository. */
    readonly files: readonly string[]
    /** The text of further values files, in order. */
    readonly values: readonly string[]
    readonly set: readonly string[]
    readonly setString: readonly string[]
  }
  /** Objects that it creates besides what it renders. */
  readonly extra?: readonly KubeObject[]
  /** Where it says that its files come from. They are taken to be in this repository, at this revision. */
  readonly origin?: string
  /** The fields that are not evaluated. */
  readonly unread?: readonly string[]
  /** Its spec without the fields that are harmless. */
  readonly relevant?: unknown
  /** Why it cannot be rendered as it would be deployed. */
  readonly obstacle?: string | undefined
}

/** Finds an object that has been read or rendered so far. */
export type Lookup = (
  kind: unknown,
  name: unknown,
  namespace: unknown,
) => (KubeObject & { readonly spec?: unknown }) | undefined

/** The object that a release is made from. */
export interface Owner {
  /** As `printRef` spells it. */
  readonly ref: string
  readonly name: string
  readonly namespace: string
}

/** Whether a source path is the root. Every repository has one, so that of another would be mistaken for this one's. */
export const isRoot = (path: string): boolean => /^\.?\/?$/.test(path)

/** A value as Helm's `--set` takes it. */
export const escapedValue = (value: unknown): string => String(value).replaceAll(/(?<!\\),/g, '\\,')
