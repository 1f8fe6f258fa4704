// Finds the repository paths that a manifest may name for a release: a directory or chart that a Flux Kustomization, a
// HelmRelease or an Argo CD Application deploys. environment-files.ts follows these paths to learn which files to watch
// for changes. Nothing is rendered, so the search uses patterns, and prefers finding too many paths to missing one.

import { join, posix, resolve } from 'node:path'
import { stringsOf } from '../fields.ts'
import { parseReleases } from '../gitops/releases.ts'
import { isInside } from '../kustomizations.ts'
import { isDirectory, readDirectoryEntries } from '../read-file.ts'

/** Matches a text that may declare a release. */
export const releasePattern: RegExp = /(?:kustomize|helm)\.toolkit\.fluxcd\.io\/v|\bkind"?: *["']?Application\b/

/** The paths in one file that a Flux or Argo CD release may read. */
export interface ReleasePathRefs {
  /** Paths relative to the repository root, such as a release's source directory. */
  readonly relativeToRoot: readonly string[]
  /** Paths relative to a release's source directory, such as components and values files. */
  readonly relativeToSource: readonly string[]
  /** The source directories of the releases that are not rendered, such as those of a plugin. */
  readonly unrenderedSources?: readonly string[]
  /** Whether a path may come from a template or variable. */
  readonly hasDynamicPath: boolean
}

/**
 * Returns the absolute paths inside the repository. A `relativeToSource` path counts for every source directory in
 * which it may exist, because a patch can pair it with any source.
 */
export function resolveReleasePathRefs(pathRefs: readonly ReleasePathRefs[], root: string): readonly string[] {
  const fromRoot = [...new Set(pathRefs.flatMap(({ relativeToRoot }) => relativeToRoot))]
  const fromSource = [...new Set(pathRefs.flatMap(({ relativeToSource }) => relativeToSource))]
  const sources = fromRoot.map((path) => join(root, path)).filter((path) => isInside(path, root))
  const directories = sources.filter(isDirectory)
  const inSources = [...Map.groupBy(fromSource.map(splitAtFirstName), ({ start }) => start)].flatMap(
    ([start, paths]) => {
      // Sources share their ancestors, and each ancestor has only a few of the names.
      const byFirstName = Map.groupBy(paths, ({ names }) => names[0]?.toLowerCase())
      return [...new Set(directories.map((source) => resolve(source, start)))].flatMap((ancestor) => {
        const entries = isInside(ancestor, root) ? readDirectoryEntries(ancestor) : undefined
        const candidates = entries
          ? [undefined, ...entries.map(({ name }) => name.toLowerCase())].flatMap((name) => byFirstName.get(name) ?? [])
          : paths
        return candidates.map(({ names }) => join(ancestor, ...names))
      })
    },
  )
  return [...sources, ...inSources].filter((path) => isInside(path, root)).map((path) => resolve(path))
}

/** Splits `../../a/b` into the start `../../` and the names `a` and `b`. An absolute path starts with `/`. */
function splitAtFirstName(path: string): { readonly start: string; readonly names: readonly string[] } {
  const [, start = '', rest = ''] = /^(\/|(?:\.\.\/)*)(.*)$/s.exec(posix.join(path, '/')) ?? []
  return { start, names: rest.split('/').filter((name) => name !== '' && name !== '.') }
}

/** Finds the paths that a file may name for a release, either by declaring the release or by patching it. */
export function findReleasePathRefs(text: string, file: string): ReleasePathRefs {
  // The CRDs of Flux and Argo CD mention the same names, but deploy nothing.
  const isCrd = /^kind: CustomResourceDefinition/m.test(text)
  const isRelease = !isCrd && releasePattern.test(text)
  // A patch or replacement names the field that it changes, as in `/spec/path` or `spec.chart`.
  const isPatch = !isCrd && /spec[/.](?:path|chart|sources?|components)\b/.test(text)
  const releases = isRelease ? parseReleases(text, file) : []
  // `kustomizeEdits` are the fields that a release sets in its kustomization.yaml.
  const releasePaths = releases.flatMap(({ path, helm }) => [path ?? [], helm?.valuesFiles ?? []].flat())
  const components = releases.flatMap(({ kustomizeEdits }) => stringsOf(kustomizeEdits?.['components']))

  // A patch is not a whole release, so `parseReleases` misses its paths. Also take any text that looks like a path.
  const isKustomizationFile = (path: string): boolean => /kustomization\.ya?ml$/.test(path)
  const possiblePaths = [...text.matchAll(possiblePathPattern)].map(([, value, fileName]) => value ?? fileName ?? '')
  const mayNameParentPaths = (isRelease || isPatch) && !isKustomizationFile(file)
  const parentPaths = mayNameParentPaths ? (text.match(/\.\.\/[\w./-]+/g) ?? []) : []

  // A path is unknown if it is in a Helm template, has a variable, or may be changed by a patch or a replacement
  // (`fieldPaths`) in a way that is not followed here.
  const isTemplate = isRelease && file.includes('/templates/')
  const hasVariable = [...releasePaths, ...components].some((path) => path.includes('$'))
  const isIndirectPatch = isPatch && /\$\{|fieldPaths|\/spec\/(?:components|\S*valueFiles)/.test(text)
  return {
    relativeToRoot: [...releasePaths, ...possiblePaths.filter((path) => !isKustomizationFile(path))],
    relativeToSource: [...components, ...parentPaths],
    unrenderedSources: releases.flatMap(({ path, whyNotRenderable }) => (whyNotRenderable ? (path ?? []) : [])),
    hasDynamicPath: isTemplate || hasVariable || isIndirectPatch,
  }
}

/**
 * Captures either the value of a key `path`, `chart` or `value` (`./apps` in `path: ./apps`), or the path of any YAML
 * file, without a leading reference to an Argo CD source (`prod.yaml` in `$values/prod.yaml`).
 */
const possiblePathPattern =
  /\b(?:path|chart|value)[\\"]*: *[\\"']*([\w./-]*\w[\w./-]*)|(?:\$\w+\/)?((?<![\w./-])[\w./-]+\.ya?ml)/g
