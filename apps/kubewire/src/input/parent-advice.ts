// Says which sources an existing kubewire.yaml should list, so that new applications are read.

import { dirname, join } from 'node:path'
import { titledListLines } from '@kubewire/analysis/internal'
import {
  createFileIndex,
  type Environment,
  environmentsOf,
  isInside,
  pathOfSource,
  proposeEnvironments,
  type RepositoryConfig,
} from '@kubewire/manifests/internal'
import { stringify } from 'yaml'
import { InputError } from '../exit-code.ts'

type Source = Environment['sources'][number]

/** Names each proposed directory that would replace declared sources below it. Paths count from the same directory. */
export function adviceOnParents(declared: readonly Environment[], proposed: readonly Source[]): readonly string[] {
  const plainPaths = declared.flatMap(({ sources }) =>
    sources.flatMap(({ directory, file }) => directory ?? file ?? []),
  )
  const parents = new Set(proposed.flatMap(({ directory }) => directory ?? []))
  return [...parents].flatMap((parent) => {
    if (plainPaths.some((path) => isInside(parent, path))) return []
    const below = new Set(plainPaths.filter((path) => isInside(path, parent)))
    return titledListLines(
      `so that new applications are read, list directory: ${parent} in one environment, in place of these sources`,
      [...below],
    )
  })
}

/** Returns sources on one line, as kubewire.yaml would list them. */
export const printSources = (sources: readonly Source[]): string =>
  stringify(sources, { collectionStyle: 'flow', flowCollectionPadding: false, lineWidth: 0 }).trim()

/** Warns that `init --accept` leaves added files unread. `ids` are their paths from the repository root. */
export const warningOnUnreadAdditions = (ids: readonly string[]): readonly string[] =>
  titledListLines('accepting does not add these directories to kubewire.yaml, so they get no tests', [
    ...new Set(ids.map(dirname)),
  ])

/** Says what to list for added files that no environment reads. `ids` are their paths from the repository root. */
export function adviceOnUnreadAdditions(config: RepositoryConfig, ids: readonly string[]): readonly string[] {
  if (ids.length === 0) return []
  const declared = environmentsOf(config)
  const index = createFileIndex(config)
  const readsAddition = (source: Source): boolean => {
    const files = index.findInputFiles({ name: '', config, sources: [source] })
    return ids.some((id) => files.has(join(config.root, id)))
  }
  const lists = ({ sources }: Pick<Environment, 'sources'>, source: Source): boolean =>
    sources.some((other) => pathOfSource(other) === pathOfSource(source) && `${other.values}` === `${source.values}`)
  return tryProposing(config).flatMap(({ sources }) => {
    const added = sources.filter((source) => !declared.some((one) => lists(one, source)) && readsAddition(source))
    const parents = adviceOnParents(declared, added)
    if (added.length === 0 || parents.length > 0) return parents
    const [own, ...others] = declared.filter((one) => sources.some((source) => lists(one, source)))
    const target = own === undefined || others.length > 0 ? 'an environment' : `the environment ${own.name}`
    return `so that the new files are checked, add these sources to ${target} in kubewire.yaml: ${printSources(added)}`
  })
}

/** A file that no environment reads may be unreadable, which must not fail a comparison. */
function tryProposing({ directory, settings }: RepositoryConfig): readonly Pick<Environment, 'sources'>[] {
  try {
    return Object.values(proposeEnvironments(directory, undefined, settings.exclude))
  } catch (error) {
    if (error instanceof InputError) return []
    throw error
  }
}
