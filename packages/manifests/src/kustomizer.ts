// Renders kustomizations with `kubectl kustomize`, each only once. Unless downloads are allowed, remote resources and
// charts are omitted. If a kustomization must be modified, to omit these or to apply the edits of Flux or Argo CD, it
// is rendered from a temporary copy.
//
// A "remote part" is a resource or chart that kustomize would download, such as `github.com/org/repo//base`. Each
// `Kustomization` has its parsed `fields`, the local paths that they name (`localPaths`), its remote parts (`remoteRefs`), and
// its fields without those parts (`offlineFields`). kubectl runs in the background: starting it returns a `WaitForOutput`, a
// function that waits for the output.
import { existsSync, mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import type { ManifestFile } from '@kubewire/analysis'
import { InputError } from '@kubewire/analysis/errors'
import { digestOf } from '@kubewire/analysis/internal'
import { fieldsOf, isEmpty, listOf, stringsOf, type UnvalidatedFields } from './fields.ts'
import {
  buildKustomization,
  findKustomizationFile,
  isInside,
  type Kustomization,
  readKustomization,
  withEdits,
} from './kustomizations.ts'
import { isDirectory, listFilesAt, readFileText, readTextsAt } from './read-file.ts'
import { readAndParseFiles } from './release-values.ts'
import { startKustomize, type WaitForOutput } from './render.ts'
import { withTargetedPatches } from './targeted-patches.ts'
import { copyInto, type Workspace } from './workspace.ts'

/** A kustomization whose rendering has started. */
export interface StartedKustomization {
  /** Returns the rendered YAML, or throws if kubectl fails. */
  readonly waitForOutput: WaitForOutput
  /**
   * The remote parts that were omitted. Local patches and values for such a part do not show in the output, so
   * `kubewire diff` compares them separately. `digest` is one hash of all the kustomizations and their patch and values
   * files. `localOverrides` has the content of those that can affect this part, by path.
   */
  readonly omittedRemotes: readonly {
    readonly remoteRef: string
    readonly digest: string
    readonly localOverrides: UnvalidatedFields
  }[]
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
   * @throws InputError when it needs a download, or a file outside the repository
   */
  startRendering(directory: string, edits?: UnvalidatedFields): StartedKustomization
}

/** What is needed to render a directory from a modified copy. */
interface CopyPlan {
  readonly directory: string
  /** The directory's kustomization and those that it includes. */
  readonly kustomizations: readonly Kustomization[]
  /** The kustomizations whose remote resources or charts are omitted. */
  readonly trimmedKustomizations: readonly Kustomization[]
  /** The directory's kustomization, if Flux or Argo CD has edited its fields. */
  readonly editedKustomization: Kustomization | undefined
  /** Whether any of the kustomizations has `generators` or `transformers`. */
  readonly hasPlugins: boolean
  /** The options for `kubectl kustomize`. */
  readonly kustomizeOptions: Parameters<typeof startKustomize>[3]
}

/**
 * Creates a kustomizer for one repository.
 *
 * @param workspace - runs kubectl, and provides temporary directories
 * @param root - the repository root. kustomize normally refuses files outside a kustomization's directory. That
 * restriction is lifted if all files are inside `root` and no plugin (`generators` or `transformers`) is used.
 */
export function createKustomizer(workspace: Workspace, root: string, allowsDownloads: boolean): Kustomizer {
  const kustomizationCache = new Map<string, Kustomization | undefined>()
  const kustomizationAt = (directory: string): Kustomization | undefined => {
    const path = resolve(directory)
    if (!kustomizationCache.has(path)) kustomizationCache.set(path, readKustomization(path))
    return kustomizationCache.get(path)
  }
  /** Returns a kustomization and all that it includes, transitively. */
  const withIncluded = (
    kustomization: Kustomization | undefined,
    seen = new Set<Kustomization>(),
  ): readonly Kustomization[] => {
    if (kustomization !== undefined && !seen.has(kustomization)) {
      seen.add(kustomization)
      for (const path of kustomization.localPaths.filter(isDirectory)) withIncluded(kustomizationAt(path), seen)
    }
    return [...seen]
  }
  // Returns the files and charts that the kustomizations use, as opposed to other kustomizations.
  const usedFilesOf = (kustomizations: readonly Kustomization[]): readonly string[] =>
    kustomizations
      .flatMap(({ localPaths }) => localPaths)
      .filter((path) => !isDirectory(path) || kustomizationAt(path) === undefined)

  // Builds `StartedKustomization.omittedRemotes`. `kustomizations` is the directory's kustomization and those that it includes, and
  // `withRemoteParts` lists the ones among them whose remote resources or charts are omitted.
  const describeOmittedRemotes = (
    directory: string,
    kustomizations: readonly Kustomization[],
    withRemoteParts: readonly Kustomization[],
    resources: readonly string[],
  ): StartedKustomization['omittedRemotes'] => {
    if (withRemoteParts.length === 0) return []
    const withoutResources = ({ fields }: Kustomization): UnvalidatedFields => ({ ...fields, resources: undefined })
    const patchesAndValues = usedFilesOf(kustomizations).filter((path) => !resources.includes(path))
    const digest = digestOf([kustomizations.map(withoutResources), patchesAndValues.flatMap(readTextsAt)])
    return withRemoteParts.flatMap((owner) => {
      // Only the kustomizations that include the remote part, and components, can modify it.
      const modifiers = kustomizations.filter(
        (other) => other.fields['kind'] === 'Component' || withIncluded(other).includes(owner),
      )
      const fields = modifiers.map((modifier) => [relative(directory, modifier.file), withoutResources(modifier)])
      const paths = usedFilesOf(modifiers).filter((path) => patchesAndValues.includes(path))
      const files = readAndParseFiles(paths.flatMap(listFilesAt), directory)
      return owner.remoteRefs.map((remoteRef) => ({
        remoteRef,
        digest,
        localOverrides: { ...Object.fromEntries(fields), ...files },
      }))
    })
  }

  /**
   * Starts rendering a temporary copy. Each kustomization that includes an omitted part, directly or indirectly, is
   * rewritten in the copy with the fields that `newFieldsOf` returns.
   */
  const startCopy = (
    plan: CopyPlan,
    newFieldsOf: (kustomization: Kustomization) => UnvalidatedFields,
  ): WaitForOutput => {
    const { directory, kustomizations, trimmedKustomizations, editedKustomization, hasPlugins, kustomizeOptions } = plan
    // Each file goes to its absolute path below `copy`, so that relative paths keep working.
    const copy = workspace.createTempDirectory()
    for (const kustomization of kustomizations) {
      // With plugins, copy whole directories, because a plugin's configuration may name any file next to it.
      for (const path of hasPlugins ? kustomization.localPaths : usedFilesOf([kustomization]))
        copyInto(copy, requireInsideRepository(path, kustomization, root))
      const target = join(copy, kustomization.file)
      mkdirSync(dirname(target), { recursive: true })
      const includesOmittedPart = withIncluded(kustomization).some((included) =>
        trimmedKustomizations.includes(included),
      )
      if (includesOmittedPart) writeFileSync(target, JSON.stringify(newFieldsOf(kustomization)))
      else if (kustomization === editedKustomization) writeFileSync(target, JSON.stringify(kustomization.fields))
      else copyInto(copy, kustomization.file)
    }
    const waitForOutput = startKustomize(workspace, directory, join(copy, resolve(directory)), kustomizeOptions)
    return () => {
      try {
        return waitForOutput()
      } catch (error) {
        // Show the original paths in the message.
        throw error instanceof InputError ? new InputError(error.message.replaceAll(copy, '')) : error
      }
    }
  }

  /** Starts rendering a copy without the remote parts. If that fails on patches for those parts, it is retried. */
  const startOfflineCopy = (
    plan: CopyPlan,
    fieldsToRender: (kustomization: Kustomization) => UnvalidatedFields,
  ): WaitForOutput => {
    const firstAttempt = startCopy(plan, fieldsToRender)
    const retry = (absentWorkloads: readonly string[]): WaitForOutput =>
      startCopy(plan, (kustomization) => {
        const replicas = listOf(kustomization.fields['replicas']).filter(
          (entry) => !absentWorkloads.includes(String(fieldsOf(entry)['name'])),
        )
        return { ...withTargetedPatches(dirname(kustomization.file), fieldsToRender(kustomization)), replicas }
      })
    return once(() => retryWithoutAbsentTargets(firstAttempt, retry))
  }

  const startRendering = (directory: string, edits: UnvalidatedFields | undefined): StartedKustomization => {
    const onDisk = kustomizationAt(directory)
    // Do not edit a file that does not parse, so that kubectl reports its error.
    const isUnparsable = onDisk !== undefined && isEmpty(onDisk.fields)
    const isEdited = edits !== undefined && !isUnparsable
    const topKustomization = isEdited
      ? withEdits(onDisk ?? buildKustomization(resolve(directory, 'kustomization.yaml'), {}), edits)
      : onDisk
    const kustomizations = withIncluded(topKustomization)
    const trimmedKustomizations = allowsDownloads
      ? []
      : kustomizations.filter(({ remoteRefs }) => remoteRefs.length > 0)
    // `offlineFields` is `undefined` if kustomize might still download something that cannot be omitted, such as a patch.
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
    }
    const resourcePaths = kustomizations.flatMap(({ file, fields }) =>
      stringsOf(fields['resources']).map((path) => resolve(dirname(file), path)),
    )
    const omittedRemotes = describeOmittedRemotes(directory, kustomizations, trimmedKustomizations, resourcePaths)
    // With nothing to edit, omit or download, the directory is rendered in place.
    if (!isEdited && kustomizations.every(({ remoteRefs }) => remoteRefs.length === 0))
      return {
        waitForOutput: startKustomize(workspace, directory, resolve(directory), kustomizeOptions),
        omittedRemotes,
        resourcePaths,
      }
    // Without the remote parts, nothing is left to render.
    if (trimmedKustomizations.length > 0 && usedFilesOf(kustomizations).length === 0)
      return { waitForOutput: () => '', omittedRemotes, resourcePaths }

    const copyPlan = {
      directory,
      kustomizations,
      trimmedKustomizations,
      editedKustomization: isEdited ? topKustomization : undefined,
      hasPlugins,
      kustomizeOptions,
    }
    const waitForOutput =
      trimmedKustomizations.length === 0
        ? startCopy(copyPlan, fieldsToRender)
        : startOfflineCopy(copyPlan, fieldsToRender)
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
    startRendering: (directory, edits) => {
      const key = JSON.stringify([resolve(directory), edits])
      const kustomized = renderingCache.get(key) ?? startRendering(directory, edits)
      renderingCache.set(key, kustomized)
      return kustomized
    },
  }
}

/**
 * Returns `path`, or throws if it is a file whose real location is outside both the repository and the kustomization's
 * directory. Copying turns symbolic links into files, so kustomize can no longer check that itself. Directories are not
 * checked.
 */
function requireInsideRepository(path: string, { file }: Kustomization, root: string): string {
  const allowedRoots = [root, dirname(file)].map((allowedRoot) => realpathSync(allowedRoot))
  if (isDirectory(path) || allowedRoots.some((allowedRoot) => isInside(realpathSync(path), allowedRoot))) return path
  throw new InputError(`${path} is outside the repository`)
}

/**
 * Runs `firstAttempt`, and retries if a patch or a `replicas` entry fails because its object is in an omitted part.
 * `retry` drops the `replicas` entries that are named in `absentWorkloads`. It also gives each patch a `target`,
 * because kustomize lets a patch with a target match nothing.
 */
function retryWithoutAbsentTargets(
  firstAttempt: WaitForOutput,
  retry: (absentWorkloads: readonly string[]) => WaitForOutput,
): string {
  const absentWorkloads: string[] = []
  let attempt = firstAttempt
  for (;;) {
    try {
      return attempt()
    } catch (error) {
      // kustomize reports one unmatched `replicas` entry at a time, with this message.
      const [, workload] = /resource with name (\S+) does not match/.exec(String(error)) ?? []
      const isNewAbsentWorkload = workload !== undefined && !absentWorkloads.includes(workload)
      const isFirstPatchFailure = attempt === firstAttempt && /no matches for|no resource matches/.test(String(error))
      if (!isNewAbsentWorkload && !isFirstPatchFailure) throw error
      if (isNewAbsentWorkload) absentWorkloads.push(workload)
      attempt = retry(absentWorkloads)
    }
  }
}

function once(waitForOutput: WaitForOutput): WaitForOutput {
  let result: string | undefined
  return () => {
    result ??= waitForOutput()
    return result
  }
}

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
