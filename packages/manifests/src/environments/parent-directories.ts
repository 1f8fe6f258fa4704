// Finds the directories that `kubewire init` lists in place of their subdirectories, so that an application that is
// added later is read too.

import { basename, join, relative, resolve } from 'node:path'
import type { Input } from '@kubewire/analysis'
import { isUnreadableInput } from '@kubewire/analysis/internal'
import { listFilesAt } from '../read-file.ts'
import { hasUrlOfSeveralDirectories } from './claimed-urls.ts'
import { collectionName, isStageName } from './directory-names.ts'

/** What a repository has. All paths are absolute. */
export interface ParentSearch {
  /** The directory to search. The repository's `root` itself is never chosen. */
  readonly directory: string
  readonly root: string
  /** The directories and files that would otherwise be listed as plain manifests. */
  readonly plainPaths: readonly string[]
  /** The charts, kustomizations, and paths of all other sources. */
  readonly otherPaths: readonly string[]
  /** Reports whether kubewire.yaml excludes a file. */
  readonly isExcluded: (file: string) => boolean
  /** Returns undefined if the directory does not render. */
  readonly render: (directory: string) => Input | undefined
}

/** The files that may lie between the directories of manifests. */
const documentationOrScript = /\.(?:md|txt|sh)$|^\.[^.]+$|^(?:Makefile|OWNERS|LICENSE)$/

/** Returns the topmost directories that have two or more subdirectories of plain manifests, and one environment. */
export function findParentDirectories(search: ParentSearch): readonly string[] {
  const visit = (directory: string, paths: readonly string[]): readonly string[] => {
    const byEntry = Map.groupBy(paths, (path) => relative(directory, path).split('/')[0] ?? '')
    if (byEntry.has('')) return []
    if (isListable(search, directory, paths)) return [directory]
    return [...byEntry].flatMap(([name, below]) => visit(join(directory, name), below))
  }
  return visit(resolve(search.directory), search.plainPaths)
}

function isListable(search: ParentSearch, directory: string, paths: readonly string[]): boolean {
  const isBelow = (path: string): boolean => `${path}/`.startsWith(`${directory}/`)
  if (directory === search.root || collectionName.test(basename(directory)) || search.otherPaths.some(isBelow))
    return false
  const listed = new Set(paths)
  const subdirectories = new Set<string>()
  for (const file of listFilesAt(directory).filter((one) => !search.isExcluded(one))) {
    const parents = relative(directory, file).split('/').slice(0, -1)
    const ownPaths = [file, ...parents.map((_, index) => join(directory, ...parents.slice(0, index + 1)))]
    if (ownPaths.some((path) => listed.has(path))) {
      if (parents.some((name) => isStageName(name) || collectionName.test(name))) return false
      if (parents[0] !== undefined) subdirectories.add(parents[0])
    } else if (parents.length > 0 && !documentationOrScript.test(basename(file))) return false
  }
  const input = subdirectories.size >= 2 ? search.render(directory) : undefined
  if (input === undefined || hasUrlOfSeveralDirectories(input)) return false
  return input.problems.every((problem) => !isUnreadableInput(problem) && problem.code !== 'CLI_DUPLICATE_OBJECT')
}
