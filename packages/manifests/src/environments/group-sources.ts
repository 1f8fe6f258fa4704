// Combines the sources that `kubewire init` has chosen into environments.

import { join } from 'node:path'
import type { Input } from '@kubewire/analysis'
import { compareText } from '@kubewire/kube-model'
import { pathOfSource } from './config.ts'
import type { EnvironmentSource } from './config-schema.ts'
import { joinSiblings } from './join-siblings.ts'

type Sources = readonly EnvironmentSource[]

/**
 * Returns the sources of each environment.
 *
 * @param supporting - plain manifests that are proposed only with a chosen source
 * @param applications - groups of chosen and supporting sources that are known to be deployed together
 */
export function groupSources(
  chosen: readonly { readonly source: EnvironmentSource; readonly isPlain?: boolean }[],
  supporting: Sources,
  applications: readonly Sources[],
  objectsOf: (source: EnvironmentSource) => Input['objects'],
): readonly Sources[] {
  const sources = chosen.map(({ source }) => source)
  // A directory of manifests that contains a chart's values.yaml is deployed with that chart.
  const companionsOf = ({ values }: EnvironmentSource): Sources =>
    sources.filter(({ directory }) => directory && join(directory, 'values.yaml') === values?.[0])
  const companions = sources.flatMap(companionsOf)
  const plain = new Set([...chosen.flatMap(({ source, isPlain }) => (isPlain ? source : [])), ...supporting])
  const joined = new Set([...applications.flat(), ...companions])
  const units = [
    ...applications,
    ...[...sources, ...supporting].filter((one) => !joined.has(one)).map((one) => [one, ...companionsOf(one)]),
  ]
  const isPlain = (unit: Sources): boolean => unit[0]?.values === undefined && unit.some((one) => plain.has(one))
  const isChosen = (unit: Sources): boolean => unit.some((source) => sources.includes(source))
  const joinable = units.filter(isPlain).some(isChosen) ? units.filter(isPlain) : []
  const siblings = joinSiblings(
    joinable.map((unit) => ({ source: unit[0] ?? {}, objects: unit.flatMap(objectsOf), unit })),
  ).map((group) => [...new Set(group.flatMap(({ unit }) => unit))])
  const byPath = (a: EnvironmentSource, b: EnvironmentSource): number => compareText(pathOfSource(a), pathOfSource(b))
  return [...units.filter((unit) => !isPlain(unit)), ...siblings]
    .filter(isChosen)
    .map((group) => (group[0]?.values === undefined ? group.toSorted(byPath) : group))
}
