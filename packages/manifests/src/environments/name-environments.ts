// Names the environments that propose-environments.ts proposes for kubewire.yaml. For example, `overlays/dev` and
// `overlays/prod` become `dev` and `prod`.

import { compareText, deepEqual } from '@kubewire/kube-model'
import { pathOfSource } from './config.ts'
import type { EnvironmentSource, ProjectSettings } from './config-schema.ts'
import { findStage, isStageName } from './directory-names.ts'

type Sources = readonly EnvironmentSource[]

/** Names each group of sources by the shortest unique suffix of its path. If no suffix is unique, a number is appended. */
export function buildNamedEnvironments(groups: readonly Sources[]): ProjectSettings['environments'] {
  const shortParts = groups.map((sources) => namePartsOfGroup(sources, groups))
  // The profiles of one stage differ only in the middle of their paths.
  const nameParts = shortParts.map((parts, index) => {
    const namesakes = groups.filter((_, at) => at !== index && deepEqual(shortParts[at], parts))
    const taken = new Set(
      namesakes
        .flat()
        .filter((source) => !groups[index]?.includes(source))
        .flatMap(namePartsOf),
    )
    const own = (groups[index] ?? []).filter((source) => !namesakes.flat().includes(source)).map(namePartsOf)
    const profile = own[0]?.find((part) => !taken.has(part) && own.every((other) => other.includes(part)))
    return namesakes.length === 0 || profile === undefined ? parts : parts.toSpliced(-1, 0, profile)
  })
  const entries = groups.map((sources, index) => {
    const parts = nameParts[index] ?? []
    const name = shortestUniqueSuffix(parts, nameParts) ?? `${suffixOf(parts, 1)}-${index + 1}`
    return [name, { sources }] as const
  })
  return Object.fromEntries(entries.sort(([a], [b]) => compareText(a, b)))
}

/**
 * The path of a chart with its values is that of the chart. Otherwise it is what the sources of no other group have in
 * common: their start and, for applications, their stage or last segment.
 */
function namePartsOfGroup(sources: Sources, groups: readonly Sources[]): readonly string[] {
  const own = sources.filter((source) => groups.every((other) => other === sources || !other.includes(source)))
  const named = sources[0]?.values === undefined ? own : sources.slice(0, 1)
  const [first = [], ...others] = (named.length > 0 ? named : sources).map(namePartsOf)
  const end = first.findIndex((part, index) => others.some((parts) => parts[index] !== part))
  if (end < 0) return first
  const areApplications = named.every(({ kustomization, namespace }) => (kustomization ?? namespace) !== undefined)
  const endOf = (parts: readonly string[]): string | undefined =>
    parts.slice(end + 1).findLast(isStageName) ?? findStage(parts.slice(end)) ?? parts.at(-1)
  const sharesEnd = areApplications && others.every((parts) => endOf(parts) === endOf(first))
  return [...first.slice(0, end), ...(sharesEnd ? [endOf(first) ?? ''] : [])]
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
