// Renders kustomizations with `kubectl kustomize`, each only once. Unless downloads are allowed, remote resources and
// charts are omitted. If a kustomization must be modified, to omit these or to apply the edits of Flux or Argo CD, it
// is rendered from a temporary copy.
import { existsSync, mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import type { ManifestFile } from '@kubewire/analysis'
import { InputError } from '@kubewire/analysis/errors'
import { digestOf } from '@kubewire/analysis/internal'
import { type Fields, fieldsOf, isEmpty, listOf, stringsOf } from './fields.ts'
import {
  edited,
  isInside,
  type Kustomization,
  kustomizationFile,
  kustomizationOf,
  readKustomization,
} from './kustomizations.ts'
import { filesAt, isDirectory, readFileText, textsAt } from './read-file.ts'
import { parsedFiles } from './release-values.ts'
import { type Rendering, startKustomize } from './render.ts'
import { withTargetedPatches } from './targeted-patches.ts'
import { copyInto, type Workspace } from './workspace.ts'

/** A kustomization whose rendering has started. */
export interface Kustomized {
  readonly text: Rendering
  /**
   * The remote parts that were omitted. `digest` and `settings` cover the local patches and values that could affect
   * each, so that a diff can detect their changes.
   */
  readonly omitted: readonly { readonly part: string; readonly digest: string; readonly settings: Fields }[]
  /** The local files that define the objects. */
  readonly resources: readonly string[]
}

/** Reads and renders the kustomizations of one repository. */
export interface Kustomizer {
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

/**
 * Creates a kustomizer for one repository.
 *
 * @param root - the repository root. kustomize's load restrictions are lifted only for kustomizations whose files are
 * all inside it.
 */
export function createKustomizer(workspace: Workspace, root: string, allowsDownloads: boolean): Kustomizer {
  const known = new Map<string, Kustomization | undefined>()
  const at = (directory: string): Kustomization | undefined => {
    const path = resolve(directory)
    if (!known.has(path)) known.set(path, readKustomization(path))
    return known.get(path)
  }
  /** Returns a kustomization and all that it includes, transitively. */
  const closure = (one: Kustomization | undefined, seen = new Set<Kustomization>()): readonly Kustomization[] => {
    if (one !== undefined && !seen.has(one)) {
      seen.add(one)
      for (const path of one.uses.filter(isDirectory)) closure(at(path), seen)
    }
    return [...seen]
  }
  // Returns the files and charts that the kustomizations use, as opposed to other kustomizations.
  const leavesOf = (all: readonly Kustomization[]): readonly string[] =>
    all.flatMap(({ uses }) => uses).filter((path) => !isDirectory(path) || at(path) === undefined)

  const start = (directory: string, edits: Fields | undefined): Kustomized => {
    const written = at(directory)
    // Do not edit a file that does not parse, so that kubectl reports its error.
    const isEdited = edits !== undefined && !(written && isEmpty(written.fields))
    const top = isEdited
      ? edited(written ?? kustomizationOf(resolve(directory, 'kustomization.yaml'), {}), edits)
      : written
    const all = closure(top)
    const omitting = allowsDownloads ? [] : all.filter(({ remote }) => remote.length > 0)
    const needsDownload = omitting.find(({ offline }) => offline === undefined)
    if (needsDownload !== undefined) throw new InputError(`it needs ${needsDownload.remote[0]} (see --allow-downloads)`)
    const staysInside = all.every(({ uses }) => uses.every((path) => isInside(realpathSync(path), realpathSync(root))))
    const hasPlugins = all.some(
      ({ fields }) => fields['generators'] !== undefined || fields['transformers'] !== undefined,
    )
    const fieldsFor = (one: Kustomization): Fields => (omitting.includes(one) ? (one.offline ?? {}) : one.fields)
    const options = {
      usesHelm: all.some((one) => listOf(fieldsFor(one)['helmCharts']).length > 0),
      allowsAnyPath: staysInside && !hasPlugins,
      allowsDownloads,
    }
    const resources = all.flatMap(({ file, fields }) =>
      stringsOf(fields['resources']).map((path) => resolve(dirname(file), path)),
    )
    // Local patches and values for an omitted part have no visible effect, so they go into its digest.
    const settings = omitting.length === 0 ? [] : leavesOf(all).filter((path) => !resources.includes(path))
    const digest = digestOf([all.map(({ fields }) => ({ ...fields, resources: undefined })), settings.flatMap(textsAt)])
    const omitted = omitting.flatMap((owner) => {
      // Only the kustomizations that include the remote part, and components, can modify it.
      const above = all.filter((one) => one.fields['kind'] === 'Component' || closure(one).includes(owner))
      const fields = above.map(({ file, fields }) => [relative(directory, file), { ...fields, resources: undefined }])
      const files = parsedFiles(
        leavesOf(above)
          .filter((path) => settings.includes(path))
          .flatMap(filesAt),
        directory,
      )
      return owner.remote.map((part) => ({ part, digest, settings: { ...Object.fromEntries(fields), ...files } }))
    })
    if (!isEdited && all.every(({ remote }) => remote.length === 0))
      return { text: startKustomize(workspace, directory, resolve(directory), options), omitted, resources }
    if (omitting.length > 0 && leavesOf(all).length === 0) return { text: () => '', omitted, resources }

    /** Renders a temporary copy. `change` gives the new fields of each kustomization that includes an omitted part. */
    const run = (change: (one: Kustomization) => Fields): Rendering => {
      const copy = workspace.directory()
      for (const one of all) {
        // With plugins, copy whole directories, because a plugin's configuration may name any file next to it.
        for (const path of hasPlugins ? one.uses : leavesOf([one]))
          copyInto(copy, requireInsideRepository(path, one, root))
        const target = join(copy, one.file)
        mkdirSync(dirname(target), { recursive: true })
        if (closure(one).some((part) => omitting.includes(part))) writeFileSync(target, JSON.stringify(change(one)))
        else if (one === top && isEdited) writeFileSync(target, JSON.stringify(one.fields))
        else copyInto(copy, one.file)
      }
      const text = startKustomize(workspace, directory, join(copy, resolve(directory)), options)
      return () => {
        try {
          return text()
        } catch (error) {
          throw error instanceof InputError ? new InputError(error.message.replaceAll(copy, '')) : error
        }
      }
    }
    const first = run(fieldsFor)
    const again = (absent: readonly string[]): Rendering =>
      run((one) => {
        const replicas = listOf(one.fields['replicas']).filter(
          (entry) => !absent.includes(String(fieldsOf(entry)['name'])),
        )
        return { ...withTargetedPatches(dirname(one.file), fieldsFor(one)), replicas }
      })
    return { text: omitting.length === 0 ? first : once(() => withoutAbsentTargets(first, again)), omitted, resources }
  }

  const started = new Map<string, Kustomized>()
  const pathsOf = (directory: string): readonly string[] => {
    const all = closure(at(directory))
    return [...all.map(({ file }) => file), ...leavesOf(all)]
  }
  return {
    at,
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
 * Returns `path`, or throws if it is a file that resolves to somewhere outside the repository. Copying turns symbolic
 * links into files, so kustomize can no longer check that itself.
 */
function requireInsideRepository(path: string, { file }: Kustomization, root: string): string {
  const allowedRoots = [root, dirname(file)].map((home) => realpathSync(home))
  if (isDirectory(path) || allowedRoots.some((home) => isInside(realpathSync(path), home))) return path
  throw new InputError(`${path} is outside the repository`)
}

/**
 * Runs `first`, and retries with `again` if a patch or a `replicas` entry fails because its object is in an omitted
 * part. `again` gives patches explicit targets, and drops the `replicas` entries that are named in `absent`.
 */
function withoutAbsentTargets(first: Rendering, again: (absent: readonly string[]) => Rendering): string {
  const absent: string[] = []
  for (let text = first; ; text = again(absent)) {
    try {
      return text()
    } catch (error) {
      const [, name] = /resource with name (\S+) does not match/.exec(String(error)) ?? []
      if (name !== undefined && !absent.includes(name)) absent.push(name)
      else if (text !== first || !/no matches for|no resource matches/.test(String(error))) throw error
    }
  }
}

function once(text: Rendering): Rendering {
  let result: string | undefined
  return () => {
    result ??= text()
    return result
  }
}

/**
 * Returns the source positions for a kustomization's objects: the files that define them, or else the kustomization
 * file.
 */
export function sourcePositionsOf(
  { resources }: Pick<Kustomized, 'resources'>,
  directory: string,
): Pick<ManifestFile, 'sources' | 'locate'> {
  const shown = (path: string): string => join(directory, relative(directory, path))
  const file = kustomizationFile(directory) ?? directory
  return {
    sources: resources
      .filter((path) => existsSync(path) && !isDirectory(path))
      .map((path) => ({ name: shown(path), text: readFileText(path) })),
    locate: () => ({ file, line: 1 }),
  }
}
