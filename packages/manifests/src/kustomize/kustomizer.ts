// Renders kustomizations with `kubectl kustomize`, each only once. Unless downloads are allowed, remote resources and
// charts are omitted. If a kustomization must be modified, to omit these or to apply the edits of Flux or Argo CD, it
// is rendered from a temporary copy.
//
// A "remote part" is a resource or chart that kustomize would download, such as `github.com/org/repo//base`. kubectl
// runs in the background: starting it returns a function that waits for the output.

import { existsSync, realpathSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import type { ManifestFile } from '@kubewire/analysis'
import { InputError } from '@kubewire/analysis/errors'
import { isEmpty, listOf, stringsOf, type UnvalidatedFields } from '../fields.ts'
import {
  buildKustomization,
  findKustomizationFile,
  isInside,
  type Kustomization,
  withEdits,
} from '../kustomizations.ts'
import { isChart, isDirectory, readFileText, readTextsAt } from '../read-file.ts'
import { startKustomize, type WaitForOutput } from '../render.ts'
import { hashFilesAt, startCached } from '../render-cache.ts'
import { hasRemoteSchemas } from '../templating/local-schemas.ts'
import { readInputFiles } from '../unstable/render-twice.ts'
import type { Workspace } from '../workspace.ts'
import { createKustomizationGraph } from './kustomization-graph.ts'
import { type CopyPlan, startCopy, startOfflineCopy } from './kustomize-copy.ts'
import { describeOmittedRemotes, type OmittedRemote } from './omitted-remotes.ts'

/** A kustomization whose rendering has started. */
export interface StartedKustomization {
  /** Returns the rendered YAML, or throws if kubectl fails. */
  readonly waitForOutput: WaitForOutput
  readonly omittedRemotes: readonly OmittedRemote[]
  /** The entries of the kustomizations' `resources` fields, resolved as absolute paths. Not all are existing files. */
  readonly resourcePaths: readonly string[]
}

/** Reads and renders the kustomizations of one repository. */
export interface Kustomizer {
  /** Returns the directory's parsed kustomization, if it has one. */
  kustomizationAt(directory: string): Kustomization | undefined
  /**
   * Returns the paths of a directory's kustomization, of those that it includes, and of all files and charts that they
   * use.
   */
  inputPathsOf(directory: string): readonly string[]
  /** Returns the contents of the files at `inputPathsOf`. */
  inputTextsOf(directory: string): readonly string[]
  /**
   * Starts rendering a directory.
   *
   * @param edits - the fields that Flux or Argo CD set; if the directory has no kustomization, these are all its fields
   * @param isGenerated - whether to render the directory as if it had none
   * @throws InputError when it needs a download, or a file outside the repository
   */
  startRendering(directory: string, edits?: UnvalidatedFields, isGenerated?: boolean): StartedKustomization
}

/**
 * Creates a kustomizer for one repository.
 *
 * @param workspace - runs kubectl, and provides temporary directories
 * @param root - the repository root. kustomize normally refuses files outside a kustomization's directory. That
 * restriction is lifted if all files are inside `root` and no plugin (`generators` or `transformers`) is used.
 */
export function createKustomizer(workspace: Workspace, root: string, allowsDownloads: boolean): Kustomizer {
  const graph = createKustomizationGraph()
  const { kustomizationAt, withIncluded, usedFilesOf } = graph

  const startRendering = (
    directory: string,
    edits: UnvalidatedFields | undefined,
    isGenerated: boolean,
  ): StartedKustomization => {
    const onDisk = isGenerated ? undefined : kustomizationAt(directory)
    // Do not edit a file that does not parse, so that kubectl reports its error.
    const isUnparsable = onDisk !== undefined && isEmpty(onDisk.fields)
    const isEdited = edits !== undefined && !isUnparsable
    const topKustomization = isEdited
      ? withEdits(onDisk ?? buildKustomization(resolve(directory, 'kustomization.yaml'), {}), edits)
      : onDisk
    const kustomizations = withIncluded(topKustomization)
    // The kustomizations whose remote parts are omitted.
    const trimmedKustomizations = allowsDownloads
      ? []
      : kustomizations.filter(({ remoteRefs }) => remoteRefs.length > 0)
    // `offlineFields` is `undefined` if kustomize might still download something that cannot be omitted, such as a
    // patch.
    const needsDownload = trimmedKustomizations.find(({ offlineFields }) => offlineFields === undefined)
    if (needsDownload !== undefined)
      throw new InputError(`it needs ${needsDownload.remoteRefs[0]} (see --allow-downloads)`)
    const staysInsideRepository = kustomizations.every(({ localPaths }) =>
      localPaths.every((path) => isInside(realpathSync(path), realpathSync(root))),
    )
    const hasPlugins = kustomizations.some(
      ({ fields }) => fields['generators'] !== undefined || fields['transformers'] !== undefined,
    )
    const fieldsToRender = (kustomization: Kustomization): UnvalidatedFields =>
      trimmedKustomizations.includes(kustomization) ? (kustomization.offlineFields ?? {}) : kustomization.fields
    const kustomizeOptions = {
      usesHelm: kustomizations.some((kustomization) => listOf(fieldsToRender(kustomization)['helmCharts']).length > 0),
      allowsAnyPath: staysInsideRepository && !hasPlugins,
      allowsDownloads,
      skipsSchemas: !allowsDownloads && usedFilesOf(kustomizations).filter(isChart).some(hasRemoteSchemas),
      readInputs: () => ({
        files: readInputFiles(directory, [...kustomizations.map(({ file }) => file), ...usedFilesOf(kustomizations)]),
        values: [],
        set: [],
        parameters: edits,
        isRemote: allowsDownloads,
      }),
    }
    const resourcePaths = kustomizations.flatMap(({ file, fields }) =>
      stringsOf(fields['resources']).map((path) => resolve(dirname(file), path)),
    )
    const omittedRemotes = describeOmittedRemotes(
      graph,
      directory,
      kustomizations,
      trimmedKustomizations,
      resourcePaths,
    )
    // Without the remote parts, nothing is left to render.
    if (trimmedKustomizations.length > 0 && usedFilesOf(kustomizations).length === 0)
      return { waitForOutput: () => '', omittedRemotes, resourcePaths }

    const copyPlan: CopyPlan = {
      workspace,
      root,
      graph,
      directory,
      kustomizations,
      trimmedKustomizations,
      editedKustomization: isEdited ? topKustomization : undefined,
      hasPlugins,
      kustomizeOptions,
    }
    const start = (): WaitForOutput => {
      // With nothing to edit, omit or download, the directory is rendered in place.
      if (!isEdited && kustomizations.every(({ remoteRefs }) => remoteRefs.length === 0))
        return startKustomize(workspace, directory, resolve(directory), kustomizeOptions)
      return (trimmedKustomizations.length === 0 ? startCopy : startOfflineCopy)(copyPlan, fieldsToRender)
    }
    const readInputs = (): readonly unknown[] => [
      hashFilesAt(workspace, directory, [...kustomizations.map(({ file }) => file), ...usedFilesOf(kustomizations)]),
      edits,
      isGenerated,
      staysInsideRepository,
    ]
    // kubectl resolves `..` from the target of a symbolic link, and so may read other files than those that are listed.
    const isLinked = ({ file }: Kustomization): boolean =>
      relative(realpathSync(root), realpathSync(dirname(file))) !== relative(root, dirname(file))
    const waitForOutput = kustomizations.some((one) => mayReadUnlistedFiles(one) || isLinked(one))
      ? start()
      : startCached(workspace, readInputs, start)
    return { waitForOutput, omittedRemotes, resourcePaths }
  }

  const renderingCache = new Map<string, StartedKustomization>()
  const inputPathsOf = (directory: string): readonly string[] => {
    const kustomizations = withIncluded(kustomizationAt(directory))
    return [...kustomizations.map(({ file }) => file), ...usedFilesOf(kustomizations)]
  }
  return {
    kustomizationAt,
    inputPathsOf,
    inputTextsOf: (directory) => inputPathsOf(directory).flatMap(readTextsAt),
    startRendering: (directory, edits, isGenerated = false) => {
      const key = JSON.stringify([resolve(directory), edits, isGenerated])
      const started = renderingCache.get(key) ?? startRendering(directory, edits, isGenerated)
      renderingCache.set(key, started)
      return started
    },
  }
}

/** Reports whether a kustomization has plugins or other fields whose files are not in its `localPaths`. */
const mayReadUnlistedFiles = ({ fields }: Kustomization): boolean =>
  Object.keys(fields).some((key) => !knownFields.has(key))

const knownFields = new Set(
  `apiVersion kind metadata resources bases components crds configurations openapi namespace namePrefix nameSuffix labels
  commonLabels commonAnnotations images replicas patches patchesStrategicMerge patchesJson6902 replacements vars
  configMapGenerator secretGenerator generatorOptions helmCharts helmGlobals sortOptions`.split(/\s+/),
)

/**
 * Returns what is needed to report a file and line for a rendered object. The object is looked up in the resource files
 * (`sources`). If none defines it, `locate` gives the first line of the kustomization file.
 */
export function sourcePositionsOf(
  { resourcePaths }: Pick<StartedKustomization, 'resourcePaths'>,
  directory: string,
): Pick<ManifestFile, 'sources' | 'locate'> {
  const displayPath = (path: string): string => join(directory, relative(directory, path))
  const file = findKustomizationFile(directory) ?? directory
  return {
    sources: resourcePaths
      .filter((path) => existsSync(path) && !isDirectory(path))
      .map((path) => ({ name: displayPath(path), text: readFileText(path) })),
    locate: () => ({ file, line: 1 }),
  }
}
