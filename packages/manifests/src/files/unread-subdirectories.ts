// Finds what is left out when directories are read without their subdirectories.

import { dirname, resolve } from 'node:path'
import { type Input, InputError, type ManifestFile, readManifests } from '@kubewire/analysis'
import {
  isUnreadableInput,
  mayHideObjects,
  networkingKindsIn,
  type UnreadSubdirectory,
} from '@kubewire/analysis/internal'
import { isInside } from '../kustomizations.ts'
import { isChart, isDirectory } from '../read-file.ts'
import { scanDirectory } from '../repository/scan-directory.ts'
import { validateObject } from './validate-object.ts'

/** Returns the directories below `paths` that have a chart or a manifest which `paths` do not include. */
export function findUnreadSubdirectories(paths: readonly string[]): readonly UnreadSubdirectory[] {
  const listed = new Set(paths.map((path) => resolve(path)))
  const isUnlisted = (path: string): boolean => !listed.has(resolve(path))
  const subdirectories = paths
    .filter((path) => isDirectory(path) && !isChart(path))
    .flatMap((path) => {
      try {
        return readSubdirectories(path, isUnlisted)
      } catch (error) {
        if (!(error instanceof InputError)) throw error
        return notSimulated(`of ${path} (${error.message})`)
      }
    })
  return [...new Map(subdirectories.map((one) => [resolve(one.directory), one])).values()]
}

function readSubdirectories(path: string, isUnlisted: (path: string) => boolean): readonly UnreadSubdirectory[] {
  const { files, charts, kustomizations } = scanDirectory(
    path,
    { recursive: true },
    { skipped: [], hasSkippedSubdirectories: false },
  )
  const unread = files.filter((file) => isUnlisted(file.name) && isUnlisted(dirname(file.name)) && !isScenario(file))
  const isKustomized = (directory: string): boolean =>
    kustomizations.some((one) => isUnlisted(one) && isInside(resolve(directory), resolve(one)))
  const directories = [...Map.groupBy(unread, ({ name }) => dirname(name))].map(([directory, ownFiles]) => {
    const plain = isKustomized(directory) ? [] : ownFiles.filter((file) => isPlain(read([file])))
    return {
      directory,
      input: read(plain),
      hasOtherSources: ownFiles.some((file) => !plain.includes(file) && hasNetworkingObjects(file)),
      hasNetworkingObjects: ownFiles.some(hasNetworkingObjects),
    }
  })
  return [...directories, ...charts.filter(isUnlisted).map(notSimulated)]
}

function notSimulated(directory: string): UnreadSubdirectory {
  return { directory, input: read([]), hasOtherSources: true, hasNetworkingObjects: true }
}

const read = (files: readonly ManifestFile[]): Input => readManifests(files, { validate: validateObject })

function isPlain({ problems, skipped = [] }: Input): boolean {
  return !problems.some(isUnreadableInput) && !skipped.some((one) => one.reason !== 'invalid' && mayHideObjects(one))
}

const isScenario = ({ text }: ManifestFile): boolean =>
  /^(?:cluster|manifests|steps):/m.test(text) && !/^kind:/m.test(text)

const hasNetworkingObjects = ({ text }: ManifestFile): boolean => networkingKindsIn(text).length > 0
