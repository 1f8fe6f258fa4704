// Names the environments that propose-environments.ts proposes for kubewire.yaml. Each is built around one source: a
// chart, a kustomization, a directory or a file. For example, `overlays/dev` and `overlays/prod` become `dev` and
// `prod`.

import { join } from 'node:path'
import { compareText } from '@kubewire/kube-model'
import { pathOfSource } from './config.ts'
import type { EnvironmentSource, ProjectSettings } from './config-schema.ts'

/**
 * Turns sources into environments, each named by the shortest unique suffix of its path. A directory of manifests that
 * contains a chart's values.yaml joins that chart's environment. If no suffix is unique, a number is appended.
 */
export function buildNamedEnvironments(allSources: readonly EnvironmentSource[]): ProjectSettings['environments'] {
  const companionDirectories = ({ values }: EnvironmentSource): readonly EnvironmentSource[] =>
    allSources.filter(({ directory }) => directory && join(directory, 'values.yaml') === values?.[0])
  const allCompanions = allSources.flatMap(companionDirectories)
  const sources = allSources.filter((one) => !allCompanions.includes(one))
  const nameParts = sources.map(namePartsOf)
  const entries = sources.map((source, index) => {
    const parts = nameParts[index] ?? []
    const name = shortestUniqueSuffix(parts, nameParts) ?? `${suffixOf(parts, 1)}-${index + 1}`
    return [name, { sources: [source, ...companionDirectories(source)] }] as const
  })
  return Object.fromEntries(entries.sort(([a], [b]) => compareText(a, b)))
}

/** Splits a source's path into words for its name: `charts/web/values-prod.yaml` gives `charts`, `web` and `prod`. */
function namePartsOf(source: EnvironmentSource): readonly string[] {
  const path = source.values?.[0] ?? pathOfSource(source)
  return path
    .replace(/\.ya?ml$/, '')
    .split('/')
    .map((segment) => segment.replace(/[.-]?values[._-]?/, '').replaceAll(/^\W+|[^\w.-]/g, ''))
    .filter(Boolean)
}

function suffixOf(parts: readonly string[], length: number): string {
  return parts.slice(-length).join('-') || 'default'
}

function shortestUniqueSuffix(
  parts: readonly string[],
  allNameParts: readonly (readonly string[])[],
): string | undefined {
  const others = allNameParts.filter((other) => other !== parts)
  // `['prod']` and `['eu', 'prod']` both give `prod` at length 1. Going one past the end lets the first keep that name,
  // because at length 2 the second gives `eu-prod`.
  for (let length = 1; length <= parts.length + 1; length++) {
    const suffix = suffixOf(parts, length)
    if (others.every((other) => suffixOf(other, length) !== suffix)) return suffix
  }
  return undefined
}
