// Proposes a kubewire.yaml for `kubewire init`, and describes what an existing one lacks. That file lists environments,
// such as staging and production. Each has sources: the charts, kustomizations and manifests that are deployed
// together.

import { resolve } from 'node:path'
import type { Input } from '@kubewire/analysis'
import { findMisplacedServices, titledListLines } from '@kubewire/analysis/internal'
import {
  DownloadError,
  type Environment,
  environmentsOf,
  findChartWithoutDependencies,
  isInside,
  loadEnvironment,
  type ProjectSettings,
  pathOfSource,
  proposeEnvironments,
  type RepositoryConfig,
  readConfigAt,
  repositoryRoot,
  requireRenderedEnvironment,
} from '@kubewire/manifests/internal'
import { InputError } from '../exit-code.ts'
import { adviceOnParents, printSources } from '../input/parent-advice.ts'
import type { Output } from '../output/output.ts'
import {
  adviceOnArtifacts,
  adviceOnNamespace,
  adviceOnVariables,
  allowSnippetsConfigMapData,
  findArtifactEnvironments,
  needsSnippetsAllowed,
} from './advice.ts'
import type { RenderedEnvironment } from './plan-tests.ts'

/** Renders the sources of an environment into Kubernetes objects. */
export type RenderEnvironment = (environment: Environment) => Input

/** Returns a function that renders an environment. Environments that differ only in name are rendered once. */
export function createCachedRenderer(output: Output, allowsDownloads: boolean): RenderEnvironment {
  const inputs = new Map<string, Input>()
  return (environment) => {
    const { name: _name, config, ...declared } = environment
    const key = JSON.stringify([declared, config.settings.exclude])
    output.showProgress?.(`rendering ${declared.sources.map(pathOfSource).join(', ')}`, true)
    const input = inputs.get(key) ?? loadEnvironment(environment, { allowsDownloads })
    inputs.set(key, input)
    return input
  }
}

/**
 * Proposes a configuration for the directory. An environment whose Ingresses use snippet annotations also gets the
 * controller settings that allow them, and one whose rules miss their Services gets the namespace that joins them. The
 * proposal keeps the `exclude` of an existing kubewire.yaml.
 *
 * @param render - renders the candidates while sources are grouped
 * @param renderChosen - renders the proposed environments, to find their settings
 */
export function proposeConfig(
  directory: string,
  render: RenderEnvironment,
  renderChosen: RenderEnvironment = render,
): RepositoryConfig {
  const exclude = readDeclaredExclusions(directory)
  const configOf = (environments: ProjectSettings['environments']): RepositoryConfig => ({
    directory,
    root: repositoryRoot(directory),
    settings: { environments, exclude, lint: { failOn: 'error' } },
  })
  const proposed = environmentsOf(configOf(proposeEnvironments(directory, render, exclude)))
  const entries = joinArtifactEnvironments(proposed, render).map((environment) => {
    const { name, sources } = environment
    const rendered = tryRendering(environment, renderChosen)
    const [namespace, ...others] = new Set(
      rendered.input && findMisplacedServices(rendered.input).map((one) => one.namespace),
    )
    const controller = lacksSnippetSettings(rendered) && { controller: { config: allowSnippetsConfigMapData } }
    return [name, { ...(namespace && others.length === 0 && { namespace }), sources, ...controller }] as const
  })
  return configOf(Object.fromEntries(entries))
}

/** An invalid kubewire.yaml declares none, so that a new one can still be proposed. */
function readDeclaredExclusions(directory: string): readonly string[] {
  try {
    return readConfigAt(directory)?.settings.exclude ?? []
  } catch (error) {
    if (error instanceof InputError) return []
    throw error
  }
}

/** Moves what an ArtifactGenerator deploys into its cluster's environment. A part that does not render stays apart. */
function joinArtifactEnvironments(
  environments: readonly Environment[],
  render: RenderEnvironment,
): readonly Environment[] {
  const clusters = environments.map((environment) => {
    const { input } = tryRendering(environment, render)
    const parts = input ? findArtifactEnvironments(environment, input) : []
    return { environment, parts: parts.filter((part) => tryRendering(part, render).input !== undefined) }
  })
  const joinedNames = new Set(clusters.flatMap(({ parts }) => parts.map(({ name }) => name)))
  return clusters
    .filter(({ environment, parts }) => parts.length > 0 || !joinedNames.has(environment.name))
    .map(({ environment, parts }) => ({
      ...environment,
      sources: [environment, ...parts].flatMap(({ sources }) => sources),
    }))
}

function lacksSnippetSettings({ environment, input }: RenderedEnvironment): boolean {
  return input !== undefined && needsSnippetsAllowed(environment, input)
}

/**
 * Describes what the existing kubewire.yaml lacks compared with a new proposal: undeclared sources, environments to
 * join, and settings that snippets need.
 */
export function describeConfigGaps(
  declaredEnvironments: readonly RenderedEnvironment[],
  proposal: RepositoryConfig,
  render: RenderEnvironment,
): readonly string[] {
  const nameOf = (source: Environment['sources'][number]): string =>
    [pathOfSource(source), ...(source.values ?? [])].join(' with ')
  const sources = new Set(declaredEnvironments.flatMap(({ environment }) => environment.sources.map(nameOf)))
  const declared = declaredEnvironments.map(({ environment }) => environment)
  const directories = declared.flatMap((environment) => environment.sources.flatMap(({ directory }) => directory ?? []))
  // A declared directory reads what is below it, and `adviceOnParents` names the directory above it.
  const overlapsDeclared = ({ directory }: Environment['sources'][number]): boolean =>
    directory !== undefined && directories.some((other) => isInside(directory, other) || isInside(other, directory))
  const undeclared = environmentsOf(proposal)
    .filter((environment) => tryRendering(environment, render).input !== undefined)
    .flatMap((environment) => environment.sources.filter((source) => !overlapsDeclared(source)).map(nameOf))
    .filter((name) => !sources.has(name))
  return [
    ...titledListLines('sources that are in no environment', undeclared),
    ...describeEnvironmentsToJoin(declared, proposal),
    ...declaredEnvironments
      .filter(lacksSnippetSettings)
      .map(
        ({ environment: { name } }) =>
          `${name} uses snippets, and needs controller: {config: ${JSON.stringify(allowSnippetsConfigMapData)}}`,
      ),
  ]
}

/**
 * Names the declared environments whose sources the proposal has in one environment, in one directory, or in their own
 * namespaces.
 */
export function describeEnvironmentsToJoin(
  declared: readonly Environment[],
  proposal: RepositoryConfig,
): readonly string[] {
  type Source = Environment['sources'][number]
  const absolute = (source: Source): string => resolve(proposal.directory, pathOfSource(source))
  const reads = (own: Source, source: Source): boolean =>
    own.chart === undefined && source.chart === undefined
      ? isInside(absolute(source), absolute(own))
      : absolute(source) === absolute(own) && source.namespace !== undefined
  const namesOf = (environments: readonly Environment[]): string => environments.map(({ name }) => name).join(', ')
  const lines = environmentsOf(proposal).flatMap(({ name, sources }) => {
    const readersOfEach = sources
      .map((source) => declared.filter((one) => one.sources.some((own) => reads(own, source))))
      .filter(({ length }) => length > 0)
    const readers = [...new Set(readersOfEach.flat())]
    const wouldWrite = `init would write ${name}: {sources: ${printSources(sources)}}`
    if (readers.length > 0 && !readers.some((one) => readersOfEach.every((ofSource) => ofSource.includes(one))))
      return `join the environments ${namesOf(readers)}, since they are deployed together; ${wouldWrite}`
    const generated = sources.filter(({ namespace }) => namespace !== undefined)
    const withoutNamespace = readers.filter((one) =>
      one.sources.some((own) => !(own.namespace ?? one.namespace) && generated.some((source) => reads(own, source))),
    )
    if (withoutNamespace.length === 0) return []
    return `an ApplicationSet gives each directory of ${namesOf(withoutNamespace)} its own namespace; ${wouldWrite}`
  })
  const proposed = environmentsOf(proposal).flatMap(({ sources }) => sources)
  return [...new Set(lines), ...adviceOnParents(declared, proposed)]
}

/**
 * Renders an environment, and returns it with `lines` to show to the user. If rendering fails with an `InputError`, the
 * result has no `input`, and `lines` gives the error.
 *
 * @throws DownloadError
 */
export function tryRendering(
  environment: Environment,
  render: RenderEnvironment,
): RenderedEnvironment & { readonly lines: readonly string[] } {
  let needsDownloads = false
  try {
    const rendered = render(environment)
    needsDownloads = findChartWithoutDependencies(rendered) !== undefined
    // `requireRenderedEnvironment` throws if the result is incomplete, such as when a chart could not be rendered.
    const input = requireRenderedEnvironment(environment, rendered)
    const { objects, skipped = [] } = input
    // A file that is not a manifest had nothing to render, so it is not counted.
    const unrendered = skipped.filter(({ reason }) => reason !== 'not-manifest').length
    const line = `environment ${environment.name}: ${objects.length} objects${unrendered > 0 ? `; not rendered: ${unrendered}` : ''}`
    const advice = [adviceOnVariables, adviceOnNamespace, adviceOnArtifacts].flatMap((advise) =>
      advise(environment, input),
    )
    return { environment, input, lines: [line, ...advice] }
  } catch (error) {
    if (error instanceof InputError && !(error instanceof DownloadError))
      return {
        environment,
        needsDownloads,
        lines: [`needs an edit: ${error.message}`, ...adviceOnFailedKustomization(environment, error)],
      }
    throw error
  }
}

function adviceOnFailedKustomization({ name, sources }: Environment, error: InputError): readonly string[] {
  if (!sources.some(({ kustomization }) => kustomization !== undefined)) return []
  const consequence = `until ${name} renders, it gets no tests, and diff can only ask for a review of its changes`
  // Only kustomize's message tells the cause.
  if (!/\bplugins?\b(?![/.-]\w)/.test(error.message)) return [consequence]
  return [
    `${consequence}. If it needs a plugin such as KSOPS, move the plugin to an overlay and list the base, or list its manifests in kubewire.yaml, each as file: PATH`,
  ]
}
