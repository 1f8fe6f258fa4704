// Renders kustomizations without the network, each once. One that needs a change is rendered from a copy.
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
import { meaningOfFiles } from './release-values.ts'
import { type Rendering, startKustomize } from './render.ts'
import { withTargetedPatches } from './targeted-patches.ts'
import { copyInto, type Workspace } from './workspace.ts'

/** A kustomization that is being rendered. */
export interface Kustomized {
  readonly text: Rendering
  /** The remote parts that are left out, each with a digest of all that the repository says about it. */
  readonly omitted: readonly { readonly part: string; readonly digest: string; readonly settings: Fields }[]
  /** The local files that define the objects. */
  readonly resources: readonly string[]
}

/** Reads and renders the kustomizations of one repository. */
export interface Kustomizer {
  at(directory: string): Kustomization | undefined
  /** A directory's kustomization, and all files and charts that it uses. */
  pathsOf(directory: string): readonly string[]
  /** Their texts. */
  textsOf(directory: string): readonly string[]
  /**
   * @param edits - the fields that Flux or Argo CD set; if the directory has no kustomization, these are all its fields
   * @throws InputError when it needs a download, or a file outside the repository
   */
  start(directory: string, edits?: Fields): Kustomized
}

/** @param root - no file outside it is read unless kustomize itself allows that */
export function createKustomizer(workspace: Workspace, root: string, allowsDownloads: boolean): Kustomizer {
  const known = new Map<string, Kustomization | undefined>()
  const at = (directory: string): Kustomization | undefined => {
    const path = resolve(directory)
    if (!known.has(path)) known.set(path, readKustomization(path))
    return known.get(path)
  }
  /** A kustomization and those that it includes. */
  const closure = (one: Kustomization | undefined, seen = new Set<Kustomization>()): readonly Kustomization[] => {
    if (one !== undefined && !seen.has(one)) {
      seen.add(one)
      for (const path of one.uses.filter(isDirectory)) closure(at(path), seen)
    }
    return [...seen]
  }
  const leavesOf = (all: readonly Kustomization[]): readonly string[] =>
    all.flatMap(({ uses }) => uses).filter((path) => !isDirectory(path) || at(path) === undefined)

  const start = (directory: string, edits: Fields | undefined): Kustomized => {
    const written = at(directory)
    // kubectl reports a file that does not parse.
    const isEdited = edits !== undefined && !(written && isEmpty(written.fields))
    const top = isEdited
      ? edited(written ?? kustomizationOf(resolve(directory, 'kustomization.yaml'), {}), edits)
      : written
    const all = closure(top)
    const omitting = allowsDownloads ? [] : all.filter(({ remote }) => remote.length > 0)
    const needed = omitting.find(({ offline }) => offline === undefined)
    if (needed !== undefined) throw new InputError(`it needs ${needed.remote[0]} (see --allow-downloads)`)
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
    // Patches and values for a remote part are left out with it.
    const settings = omitting.length === 0 ? [] : leavesOf(all).filter((path) => !resources.includes(path))
    const digest = digestOf([all.map(({ fields }) => ({ ...fields, resources: undefined })), settings.flatMap(textsAt)])
    const omitted = omitting.flatMap((owner) => {
      // Only the kustomizations that include a part, and components, can change it.
      const above = all.filter((one) => one.fields['kind'] === 'Component' || closure(one).includes(owner))
      const fields = above.map(({ file, fields }) => [relative(directory, file), { ...fields, resources: undefined }])
      const files = meaningOfFiles(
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

    /** Renders a copy, in which `change` rewrites each kustomization that lacks a part. */
    const run = (change: (one: Kustomization) => Fields): Rendering => {
      const copy = workspace.directory()
      for (const one of all) {
        // The configuration of a plugin may name any file next to it.
        for (const path of hasPlugins ? one.uses : leavesOf([one])) copyInto(copy, checked(path, one, root))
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

/** In a copy, a link is a file, so kustomize no longer sees where it leads. */
function checked(path: string, { file }: Kustomization, root: string): string {
  const homes = [root, dirname(file)].map((home) => realpathSync(home))
  if (isDirectory(path) || homes.some((home) => isInside(realpathSync(path), home))) return path
  throw new InputError(`${path} is outside the repository`)
}

/** A patch or an entry of `replicas` fails if its object is in a part that was left out. */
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

/** Where the objects of a kustomization are reported: in the files that define them, or else in its own. */
export function placesOf(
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
