// Finds the networking objects that are left out when directories are read without their subdirectories.

import { dirname, resolve } from 'node:path'
import { InputError, type ManifestFile } from '@kubewire/analysis'
import { networkingKindsIn } from '@kubewire/analysis/internal'
import { isChart, isDirectory } from '../read-file.ts'
import { scanDirectory } from '../repository/scan-directory.ts'

/** Returns the directories below `paths` that have a chart or a networking object which `paths` do not include. */
export function findUnreadSubdirectories(paths: readonly string[]): readonly string[] {
  const listed = new Set(paths.map((path) => resolve(path)))
  const isUnlisted = (path: string): boolean => !listed.has(resolve(path))
  const directories = paths
    .filter((path) => isDirectory(path) && !isChart(path))
    .flatMap((path) => {
      try {
        const { files, charts } = scanDirectory(
          path,
          { recursive: true },
          { skipped: [], hasSkippedSubdirectories: false },
        )
        const unread = files.filter((file) => isUnlisted(file.name) && hasNetworkingObjects(file))
        return [...charts, ...unread.map(({ name }) => dirname(name))].filter(isUnlisted)
      } catch (error) {
        if (!(error instanceof InputError)) throw error
        return `of ${path} (${error.message})`
      }
    })
  return [...new Set(directories)]
}

function hasNetworkingObjects({ text }: ManifestFile): boolean {
  const isScenario = /^(?:cluster|manifests|steps):/m.test(text) && !/^kind:/m.test(text)
  return !isScenario && networkingKindsIn(text).length > 0
}
