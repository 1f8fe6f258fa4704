// Finds the directories to which an Argo CD ApplicationSet gives their own namespace. No template is rendered: a
// template only shows which segments of a directory's path it uses.
// Source: the ApplicationSet documentation of the Git, Matrix and Merge generators.

import { dirname, relative } from 'node:path'
import type { ManifestFile } from '@kubewire/analysis'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { fieldsOf, listOf, textOf, type UnvalidatedFields } from '../fields.ts'
import { matchesGlob } from './argo.ts'

/** A directory for which a git generator creates an Application, in a namespace that depends on the path. */
export interface GeneratedDirectory {
  /** The path from the repository root. */
  readonly path: string
  /** The segments of the path that the template's namespace uses, as a valid name. */
  readonly namespace: string
  /** Equal for the directories that one ApplicationSet deploys to one cluster. */
  readonly destination: string
}

/** Returns the generated directory that is, or contains, a path from the repository root. */
export type GeneratedDirectoryLookup = (path: string) => GeneratedDirectory | undefined

/** @param files - the YAML and JSON files of the repository at `root` */
export function readApplicationSets(files: readonly ManifestFile[], root: string): GeneratedDirectoryLookup {
  const filesByDirectory = Map.groupBy(
    files.map(({ name }) => relative(root, name)),
    (file) => dirname(file),
  )
  const lookups = files
    .filter(({ text }) => text.includes('ApplicationSet'))
    .flatMap(({ text, name }) => parseManifests(text, name).objects)
    .filter(({ kind, apiVersion = '' }) => kind === 'ApplicationSet' && apiVersion.startsWith('argoproj.io/'))
    .flatMap((set, index) => {
      const spec = fieldsOf(fieldsOf(set)['spec'])
      return gitGeneratorsOf(spec).map((git) => createLookup(index, spec, git, filesByDirectory))
    })
  return (path) => lookups.flatMap((lookup) => lookup(path) ?? [])[0]
}

function gitGeneratorsOf(parent: unknown): readonly UnvalidatedFields[] {
  return listOf(fieldsOf(parent)['generators'])
    .map(fieldsOf)
    .flatMap(({ git, matrix, merge }) => (git === undefined ? gitGeneratorsOf(matrix ?? merge) : fieldsOf(git)))
}

function createLookup(
  setId: number,
  spec: UnvalidatedFields,
  git: UnvalidatedFields,
  filesByDirectory: ReadonlyMap<string, readonly string[]>,
): GeneratedDirectoryLookup {
  const destinationOf = (owner: UnvalidatedFields): UnvalidatedFields =>
    fieldsOf(fieldsOf(fieldsOf(owner['template'])['spec'])['destination'])
  // A generator's own template overrides that of the set.
  const [namespaceTemplate = '', name = '', server = ''] = ['namespace', 'name', 'server'].map(
    (key) => textOf(destinationOf(git)[key]) ?? textOf(destinationOf(spec)[key]),
  )
  // Go's `path.Match`, which Argo CD uses for directories, takes `**` as `*`.
  const directories = listOf(git['directories'])
    .map(fieldsOf)
    .map((entry) => ({ ...entry, path: textOf(entry['path'])?.replaceAll(/\*+/g, '*') }))
  return (path) => {
    const segments = path.split('/')
    for (let length = segments.length; length > 0; length--) {
      const own = segments.slice(0, length)
      const directory = own.join('/')
      // A files generator takes the directory of each file that it matches.
      const pattern =
        findPattern(directories, directory) ??
        filesByDirectory
          .get(directory)
          ?.map((file) => findPattern(git['files'], file))
          .find(Boolean)
      if (pattern === undefined) continue
      // A condition may use a segment a second time.
      const namespace = [...new Set(usedSegments(namespaceTemplate, own, pattern))]
        .join('-')
        .toLowerCase()
        .replaceAll(/[^a-z0-9]+/g, '-')
        .replaceAll(/^-|-$/g, '')
      if (namespace === '') return undefined
      const cluster = name + server
      // A templated cluster may come from the generator whose parameter is in the pattern, as in `{{name}}/*`.
      const selected = cluster.includes('{{') ? own.filter((_, at) => pattern[at]?.includes(parameter)) : []
      const destination = JSON.stringify([setId, cluster, usedSegments(cluster, own, pattern), selected])
      return { path: directory, namespace, destination }
    }
    return undefined
  }
}

/** Returns the segments of the pattern that matches a path, unless the path is excluded. */
function findPattern(entries: unknown, path: string): readonly string[] | undefined {
  const matching = listOf(entries)
    .map(fieldsOf)
    .map((entry) => ({ isExcluded: entry['exclude'] === true, pattern: patternOf(entry) }))
    .filter(({ pattern }) => matchesSegments(pattern, path.split('/')))
  return matching.some(({ isExcluded }) => isExcluded) ? undefined : matching[0]?.pattern
}

/** In a matrix, a pattern may use a parameter of the other generator. This stands for it, and matches any name. */
const parameter = '{{}}'

function patternOf({ path }: UnvalidatedFields): readonly string[] {
  return (textOf(path) ?? '').replaceAll(/\{\{.*?\}\}/g, parameter).split('/')
}

function matchesSegments([glob, ...globs]: readonly string[], segments: readonly string[]): boolean {
  const [segment, ...rest] = segments
  if (glob === undefined || segment === undefined) return glob === segment
  if (glob === '**') return matchesSegments(globs, segments) || matchesSegments([glob, ...globs], rest)
  return matchesGlob(glob.replaceAll(parameter, '*'), segment) && matchesSegments(globs, rest)
}

/**
 * Returns the segments of a directory's path that a template uses: one for `{{path.basename}}`, `{{path[1]}}` or
 * `{{index .path.segments 1}}`, and those that the pattern leaves open for another use of the path.
 */
function usedSegments(template: string, segments: readonly string[], pattern: readonly string[]): readonly string[] {
  return [...template.matchAll(/\{\{(.*?)\}\}/g)].flatMap(([, expression = '']) => {
    if (!/\bpath\b(?!\.filename)/.test(expression)) return []
    if (/\bpath\.basename/.test(expression)) return segments.slice(-1)
    const [, index] = /\bpath(?:\[|\.segments\s+)(\d+)/.exec(expression) ?? []
    if (index !== undefined) return segments[Number(index)] ?? []
    return segments.filter((segment, at) => segment !== pattern[at])
  })
}
