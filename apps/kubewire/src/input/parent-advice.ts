// Says which directories an existing kubewire.yaml should list, so that new applications are read.

import { dirname, join, resolve } from 'node:path'
import { titledListLines } from '@kubewire/analysis/internal'
import {
  type Environment,
  environmentsOf,
  isInside,
  pathOfSource,
  proposeEnvironments,
  type RepositoryConfig,
} from '@kubewire/manifests/internal'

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

/** Advises on added files that no environment reads. `ids` are their paths from the repository root. */
export function adviceOnUnreadAdditions(config: RepositoryConfig, ids: readonly string[]): readonly string[] {
  if (ids.length === 0) return []
  const proposed = Object.values(proposeEnvironments(config.directory, undefined, config.settings.exclude))
    .flatMap(({ sources }) => sources)
    .filter((source) =>
      ids.some((id) => isInside(join(config.root, id), resolve(config.directory, pathOfSource(source)))),
    )
  const title = 'accepting does not add these directories to kubewire.yaml, so they get no tests'
  const advice = adviceOnParents(environmentsOf(config), proposed)
  const paths = [...new Set(proposed.map(pathOfSource))]
  return [
    ...titledListLines(title, [...new Set(ids.map(dirname))]),
    ...(advice.length > 0 ? advice : titledListLines('init would list', paths)),
  ]
}
