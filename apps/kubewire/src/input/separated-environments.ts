// Keeps a wrong grouping in kubewire.yaml from making `kubewire diff` pass. A NetworkPolicy is evaluated only against
// the Pods of its environment, so an edit needs review if it involves a policy whose Pods are in another.

import type { Input } from '@kubewire/analysis'
import {
  findPolicyEdits,
  findSeparatedPolicies,
  type PolicyEdits,
  shareWorkload,
  titledListLines,
} from '@kubewire/analysis/internal'
import {
  areDifferentFluxClusters,
  areNamedApart,
  type Environment,
  environmentsOf,
  type FileIndex,
  pathOfSource,
  type RepositoryConfig,
  readFileText,
} from '@kubewire/manifests/internal'
import type { InputPair } from './diff-sides.ts'

/** The new side of the diff. */
interface NewSide {
  readonly config: RepositoryConfig
  readonly fileIndex: FileIndex
  /** Returns undefined if the environment does not render. */
  readonly render: (environment: Environment) => Input | undefined
}

/** Returns report lines that say which environments to join. Other environments are rendered only if an edit needs it. */
export function describeSeparatedPolicies(pairs: readonly InputPair[], side: NewSide): readonly string[] {
  const environments = environmentsOf(side.config)
  const inputs = new Map(
    pairs.map(({ environment, after }) => [environment?.name, wholeOf(after) as Input | undefined]),
  )
  const inputOf = (environment: Environment): Input | undefined =>
    inputs.getOrInsertComputed(environment.name, () => side.render(environment))
  const describeEdits = (own: Environment, edits: PolicyEdits): readonly string[] => {
    const containers = environments.filter((one) => listsSourcesOf(one, own))
    const others = environments.filter(
      (other) => !containers.some((one) => listsSourcesOf(one, other)) && !areNamedApart(own, other),
    )
    const separated = others.flatMap((other) => {
      const input = inputOf(other)
      if (input === undefined || edits.inputs.some((one) => shareWorkload(one, input))) return []
      const policies = findSeparatedPolicies(edits, input)
      // This check comes last, because it reads the files of both environments.
      if (policies.length === 0 || areDifferentFluxClusters([own, edits.inputs[1]], [other, input])) return []
      return policies.map((policy) => ({ policy, name: other.name }))
    })
    const names = [...new Set([own.name, ...separated.map(({ name }) => name)])].sort().join(', ')
    const unrendered = others.filter((other) => inputOf(other) === undefined && mentionsPolicy(other, side.fileIndex))
    return [
      ...titledListLines(
        `join the environments ${names} in kubewire.yaml if they are deployed together, since they separate these policies from Pods that they select`,
        [...new Set(separated.map(({ policy }) => policy))].sort(),
      ),
      ...titledListLines(
        'environments that do not render, and whose NetworkPolicies may select the edited Pods',
        unrendered.map(({ name }) => name),
      ),
    ]
  }
  const lines = pairs.flatMap(({ before, after, environment }) => {
    const own = environments.find(({ name }) => name === environment?.name)
    const edits = environments.length > 1 ? findPolicyEdits([wholeOf(before), wholeOf(after)]) : undefined
    return own === undefined || edits === undefined ? [] : describeEdits(own, edits)
  })
  return [...new Set(lines)]
}

const wholeOf = (input: Input): Input => input.selected?.whole ?? input

const sourceKeysOf = ({ sources }: Environment): ReadonlySet<string> =>
  new Set(sources.map((source) => JSON.stringify([pathOfSource(source), source.values])))

const listsSourcesOf = (environment: Environment, part: Environment): boolean =>
  sourceKeysOf(part).isSubsetOf(sourceKeysOf(environment))

const mentionsPolicy = (environment: Environment, fileIndex: FileIndex): boolean =>
  [...fileIndex.findInputFiles(environment)].some(
    (file) => /\.(?:ya?ml|json)$/.test(file) && readFileText(file).includes('NetworkPolicy'),
  )
