// Finds the edits of a Helm values file that take effect nowhere, for example because later values files override them.
// Such an edit is "masked". masked-changes.ts falls back to this comparison of text when a chart does not render.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import {
  type EditedField,
  findEditedValues,
  hintsAtAccess,
  leafDigests,
  parseYamlOrKeepText,
} from '@kubewire/analysis/internal'
import { type RepositoryConfig, readFileText } from '@kubewire/manifests/internal'

/** A values file, and the files that override it. Paths are relative to the directory of kubewire.yaml. */
interface OverriddenValuesFile {
  readonly file: string
  /** For each environment (named set of charts and manifests) that uses `file`, the values files that follow it. */
  readonly overrideFilesByEnvironment: readonly (readonly string[])[]
  /** Whether the whole change leaves the rendered objects of every environment as they were. */
  readonly hasNoEffect: boolean
}

/**
 * Compares a values file in the old and the new checkout, each given by its kubewire.yaml. Returns the edited values
 * that are masked and whose names suggest that they affect access. A value counts as masked if every environment
 * overrides it, or if `hasNoEffect` is set.
 */
export function findMaskedValueEdits(
  oldConfig: RepositoryConfig,
  newConfig: RepositoryConfig,
  { file, overrideFilesByEnvironment, hasNoEffect }: OverriddenValuesFile,
): readonly EditedField[] {
  // Returns a digest of each value in the file, by its path, such as `ingress.hosts[0]`.
  const valueDigestsIn = (config: RepositoryConfig, file: string): ReturnType<typeof leafDigests> => {
    const path = join(config.directory, file)
    return existsSync(path) ? leafDigests(parseYamlOrKeepText(readFileText(path))) : {}
  }
  // Helm replaces a list as a whole, so all its items share one key: `ingress.hosts[0].host` gives `ingress.hosts`.
  const overrideKeyOf = (path: string): string => path.replace(/\[\d+\].*/, '')
  const overriddenKeysByEnvironment = overrideFilesByEnvironment.map(
    (overrideFiles) =>
      new Set(
        overrideFiles
          .flatMap((overrideFile) => Object.keys(valueDigestsIn(newConfig, overrideFile)))
          .map(overrideKeyOf),
      ),
  )
  const isOverriddenEverywhere = (path: string): boolean =>
    overriddenKeysByEnvironment.every((keys) => keys.has(overrideKeyOf(path)))
  return findEditedValues(
    [[file, valueDigestsIn(oldConfig, file)]],
    [[file, valueDigestsIn(newConfig, file)]],
    oldConfig.settings.diff?.harmlessValues,
  )
    .filter(({ path }) => hintsAtAccess(path))
    .filter(({ path }) => hasNoEffect || isOverriddenEverywhere(path))
}
