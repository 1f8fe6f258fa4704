// Renders kustomizations with `kubectl kustomize`, each only once. Unless downloads are allowed, remote resources and
// charts are omitted. If a kustomization must be modified, to omit these or to apply the edits of Flux or Argo CD, it
// is rendered from a temporary copy.
//
// A "remote part" is a resource or chart that kustomize would download, such as `github.com/org/repo//base`. Each
// `Kustomization` has its parsed `fields`, the local paths that they name (`uses`), its remote parts (`remote`), and
// its fields without those parts (`offline`). kubectl runs in the background: starting it returns a `Rendering`, a
// function that waits for the output.
import { existsSync, mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import type { ManifestFile } from '@kubewire/analysis'
import { InputError } from '@kubewire/analysis/errors'
import { digestOf } from '@kubewire/analysis/internal'
import { type Fields, fieldsOf, isEmpty, listOf, stringsOf } from './fields.ts'
import {
  isInside,
  type Kustomization,
  kustomizationFile,
  kustomizationOf,
  readKustomization,
  withEdits,
} from './kustomizations.ts'
import { filesAt, isDirectory, readFileText, textsAt } from './read-file.ts'
import { parsedFiles } from './release-values.ts'
import { type Rendering, startKustomize } from './render.ts'
import { withTargetedPatches } from './targeted-patches.ts'
import { copyInto, type Workspace } from './workspace.ts'

/** A kustomization whose rendering has started. */
export interface Kustomized {
  /** Returns the rendered YAML, or throws if kubectl fails. */
  readonly text: Rendering
  /**
   * The remote parts that were omitted. Local patches and values for such a part do not show in the output, so
   * `kubewire diff` compares them separately. `digest` is one hash of all the kustomizations and their patch and values
   * files. `settings` has the content of those that can affect this part, by path.
   */
  readonly omitted: readonly { readonly part: string; readonly digest: string; readonly settings: Fields }[]
  /** The entries of the kustomizations' `resources` fields, resolved as absolute paths. Not all are existing files. */
  readonly resources: readonly string[]
}

/** Reads and renders the kustomizations of one repository. */
export interface Kustomizer {
  /** Returns the directory's parsed kustomization, if it has one. */
  at(directory: string): Kustomization | undefined
  /**
   * Returns the paths of a directory's kustomization, of those that it includes, and of all files and charts that they
   * use.
   */
  pathsOf(directory: string): readonly string[]
  /** Returns the contents of the files at `pathsOf`. */
  textsOf(directory: string): readonly string[]
  /**
   * Starts rendering a directory.
   *
   * @param edits - the fields that Flux or Argo CD set; if the directory has no kustomization, these are all its fields
   * @throws InputError when it needs a download, or a file outside the repository
   */
  start(directory: string, edits?: Fields): Kustomized
}

/** What is needed to render a directory from a modified copy. */
interface CopyPlan {
  readonly directory: string
  /** The directory's kustomization and those that it includes. */
  readonly kustomizations: readonly Kustomization[]
  /** The kustomizations whose remote resources or charts are omitted. */
  readonly withRemoteParts: readonly Kustomization[]
  /** The directory's kustomization, if Flux or Argo CD has edited its fields. */
  readonly edited: Kustomization | undefined
  /** Whether any of the kustomizations has `generators` or `transformers`. */
  readonly hasPlugins: boolean
  /** The options for `kubectl kustomize`. */
  readonly options: Parameters<typeof startKustomize>[3]
}

/**
 * Creates a kustomizer for one repository.
 *
 * @param workspace - runs kubectl, and provides temporary directories
 * @param root - the repository root. kustomize normally refuses files outside a kustomization's directory. That
 * restriction is lifted if all files are inside `root` and no plugin (`generators` or `transformers`) is used.
 */
export function createKustomizer(workspace: Workspace, root: string, allowsDownloads: boolean): Kustomizer {
  const parsed = new Map<string, Kustomization | undefined>()
  const kustomizationAt = (directory: string): Kustomization | undefined => {
    const path = resolve(directory)
    if (!parsed.has(path)) parsed.set(path, readKustomization(path))
    return parsed.get(path)
  }
  /** Returns a kustomization and all that it includes, transitively. */
  const withIncluded = (
    kustomization: Kustomization | undefined,
    seen = new Set<Kustomization>(),
  ): readonly Kustomization[] => {
    if (kustomization !== undefined && !seen.has(kustomization)) {
      seen.add(kustomization)
      for (const path of kustomization.uses.filter(isDirectory)) withIncluded(kustomizationAt(path), seen)
    }
    return [...seen]
  }
  // Returns the files and charts that the kustomizations use, as opposed to other kustomizations.
  const usedFilesOf = (kustomizations: readonly Kustomization[]): readonly string[] =>
    kustomizations
      .flatMap(({ uses }) => uses)
      .filter((path) => !isDirectory(path) || kustomizationAt(path) === undefined)

  // Builds `Kustomized.omitted`. `kustomizations` is the directory's kustomization and those that it includes, and
  // `withRemoteParts` lists the ones among them whose remote resources or charts are omitted.
  const describeOmitted = (
    directory: string,
    kustomizations: readonly Kustomization[],
    withRemoteParts: readonly Kustomization[],
    resources: readonly string[],
  ): Kustomized['omitted'] => {
    if (withRemoteParts.length === 0) return []
    const withoutResources = ({ fields }: Kustomization): Fields => ({ ...fields, resources: undefined })
    const patchesAndValues = usedFilesOf(kustomizations).filter((path) => !resources.includes(path))
    const digest = digestOf([kustomizations.map(withoutResources), patchesAndValues.flatMap(textsAt)])
    return withRemoteParts.flatMap((owner) => {
      // Only the kustomizations that include the remote part, and components, can modify it.
      const modifiers = kustomizations.filter(
        (other) => other.fields['kind'] === 'Component' || withIncluded(other).includes(owner),
      )
      const fields = modifiers.map((modifier) => [relative(directory, modifier.file), withoutResources(modifier)])
      const paths = usedFilesOf(modifiers).filter((path) => patchesAndValues.includes(path))
      const files = parsedFiles(paths.flatMap(filesAt), directory)
      return owner.remote.map((part) => ({ part, digest, settings: { ...Object.fromEntries(fields), ...files } }))
    })
  }

  /**
   * Starts rendering a temporary copy. Each kustomization that includes an omitted part, directly or indirectly, is
   * rewritten in the copy with the fields that `newFieldsOf` returns.
   */
  const startCopy = (plan: CopyPlan, newFieldsOf: (kustomization: Kustomization) => Fields): Rendering => {
    const { directory, kustomizations, withRemoteParts, edited, hasPlugins, options } = plan
    // Each file goes to its absolute path below `copy`, so that relative paths keep working.
    const copy = workspace.directory()
    for (const kustomization of kustomizations) {
      // With plugins, copy whole directories, because a plugin's configuration may name any file next to it.
      for (const path of hasPlugins ? kustomization.uses : usedFilesOf([kustomization]))
        copyInto(copy, requireInsideRepository(path, kustomization, root))
      const target = join(copy, kustomization.file)
      mkdirSync(dirname(target), { recursive: true })
      const includesOmittedPart = withIncluded(kustomization).some((included) => withRemoteParts.includes(included))
      if (includesOmittedPart) writeFileSync(target, JSON.stringify(newFieldsOf(kustomization)))
      else if (kustomization === edited) writeFileSync(target, JSON.stringify(kustomization.fields))
      else copyInto(copy, kustomization.file)
    }
    const waitForOutput = startKustomize(workspace, directory, join(copy, resolve(directory)), options)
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
  const startOfflineCopy = (plan: CopyPlan, fieldsToRender: (kustomization: Kustomization) => Fields): Rendering => {
    const firstAttempt = startCopy(plan, fieldsToRender)
    const retry = (absentWorkloads: readonly string[]): Rendering =>
      startCopy(plan, (kustomization) => {
        const replicas = listOf(kustomization.fields['replicas']).filter(
          (entry) => !absentWorkloads.includes(String(fieldsOf(entry)['name'])),
        )
        return { ...withTargetedPatches(dirname(kustomization.file), fieldsToRender(kustomization)), replicas }
      })
    return once(() => withoutAbsentTargets(firstAttempt, retry))
  }

  const start = (directory: string, edits: Fields | undefined): Kustomized => {
    const onDisk = kustomizationAt(directory)
    // Do not edit a file that does not parse, so that kubectl reports its error.
    const isUnparsable = onDisk !== undefined && isEmpty(onDisk.fields)
    const isEdited = edits !== undefined && !isUnparsable
    const own = isEdited
      ? withEdits(onDisk ?? kustomizationOf(resolve(directory, 'kustomization.yaml'), {}), edits)
      : onDisk
    const kustomizations = withIncluded(own)
    const withRemoteParts = allowsDownloads ? [] : kustomizations.filter(({ remote }) => remote.length > 0)
    // `offline` is `undefined` if kustomize might still download something that cannot be omitted, such as a patch.
    const needsDownload = withRemoteParts.find(({ offline }) => offline === undefined)
    if (needsDownload !== undefined) throw new InputError(`it needs ${needsDownload.remote[0]} (see --allow-downloads)`)
    const staysInside = kustomizations.every(({ uses }) =>
      uses.every((path) => isInside(realpathSync(path), realpathSync(root))),
    )
    const hasPlugins = kustomizations.some(
      ({ fields }) => fields['generators'] !== undefined || fields['transformers'] !== undefined,
    )
    const fieldsToRender = (kustomization: Kustomization): Fields =>
      withRemoteParts.includes(kustomization) ? (kustomization.offline ?? {}) : kustomization.fields
    const options = {
      usesHelm: kustomizations.some((kustomization) => listOf(fieldsToRender(kustomization)['helmCharts']).length > 0),
      allowsAnyPath: staysInside && !hasPlugins,
      allowsDownloads,
    }
    const resources = kustomizations.flatMap(({ file, fields }) =>
      stringsOf(fields['resources']).map((path) => resolve(dirname(file), path)),
    )
    const omitted = describeOmitted(directory, kustomizations, withRemoteParts, resources)
    // With nothing to edit, omit or download, the directory is rendered in place.
    if (!isEdited && kustomizations.every(({ remote }) => remote.length === 0))
      return { text: startKustomize(workspace, directory, resolve(directory), options), omitted, resources }
    // Without the remote parts, nothing is left to render.
    if (withRemoteParts.length > 0 && usedFilesOf(kustomizations).length === 0)
      return { text: () => '', omitted, resources }

    const copyPlan = {
      directory,
      kustomizations,
      withRemoteParts,
      edited: isEdited ? own : undefined,
      hasPlugins,
      options,
    }
    const text =
      withRemoteParts.length === 0 ? startCopy(copyPlan, fieldsToRender) : startOfflineCopy(copyPlan, fieldsToRender)
    return { text, omitted, resources }
  }

  const started = new Map<string, Kustomized>()
  const pathsOf = (directory: string): readonly string[] => {
    const kustomizations = withIncluded(kustomizationAt(directory))
    return [...kustomizations.map(({ file }) => file), ...usedFilesOf(kustomizations)]
  }
  return {
    at: kustomizationAt,
    pathsOf,
    textsOf: (directory) => pathsOf(directory).flatMap(textsAt),
    start: (directory, edits) => {
      const key = JSON.stringify([resolve(directory), edits])
      const kustomized = started.get(key) ?? start(directory, edits)
      started.set(key, kustomized)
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
function withoutAbsentTargets(
  firstAttempt: Rendering,
  retry: (absentWorkloads: readonly string[]) => Rendering,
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

function once(waitForOutput: Rendering): Rendering {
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
  { resources }: Pick<Kustomized, 'resources'>,
  directory: string,
): Pick<ManifestFile, 'sources' | 'locate'> {
  const displayPath = (path: string): string => join(directory, relative(directory, path))
  const file = kustomizationFile(directory) ?? directory
  return {
    sources: resources
      .filter((path) => existsSync(path) && !isDirectory(path))
      .map((path) => ({ name: displayPath(path), text: readFileText(path) })),
    locate: () => ({ file, line: 1 }),
  }
}
