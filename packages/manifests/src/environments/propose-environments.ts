// Guesses the environments of a repository for `kubewire init`. An environment is a named set of sources (charts,
// kustomizations and manifests) that are rendered together. Heuristics are acceptable here, because the user reviews
// the proposed kubewire.yaml.

import { basename, dirname, join, relative, resolve } from 'node:path'
import { type Input, InputError, type ManifestFile } from '@kubewire/analysis'
import { isFailingProblem, isUnreadableInput } from '@kubewire/analysis/internal'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { type GeneratedDirectory, readApplicationSets } from '../gitops/application-sets.ts'
import type { Release } from '../gitops/release.ts'
import { fluxOrArgoPattern, parseReleases } from '../gitops/releases.ts'
import { findExtraValuesFiles, guessChartOfValuesFile, readChartValueKeys } from '../helm/values-files.ts'
import {
  findKustomizationFile,
  isInside,
  type Kustomization,
  readKustomization,
  repositoryRoot,
} from '../kustomizations.ts'
import { isChart, isDirectory, readFileText } from '../read-file.ts'
import { type ManifestTree, resolveReleaseSource } from '../repository/repository.ts'
import { scanDirectory } from '../repository/scan-directory.ts'
import { declaredPaths, type Environment, pathOfSource, type RepositoryConfig } from './config.ts'
import type { EnvironmentSource, ProjectSettings } from './config-schema.ts'
import { createFileIndex } from './environment-files.ts'
import { findArtifactDirectories } from './flux-artifacts.ts'
import { groupSources } from './group-sources.ts'
import { joinApplications } from './join-applications.ts'
import { buildExclusionFilter, loadEnvironment, requireRenderedEnvironment } from './load-environment.ts'
import { buildNamedEnvironments } from './name-environments.ts'
import { findParentDirectories } from './parent-directories.ts'

/**
 * `.gitignore` patterns for hidden directories, except two that often hold manifests, and for test or vendored files.
 */
const ignoredDirectories = ['.*/', 'testdata/', 'fixtures/', 'vendor/', '!.helm/', '!.k8s/']
/** The directories of a chart that are rendered with it, and so are not sources of their own. */
const chartContents = ['/templates/', '/charts/', '/crds/']

/** A possible source of an environment. */
interface SourceCandidate {
  readonly source: EnvironmentSource
  /**
   * The paths that identify this source, such as its kustomization.yaml. If rendering another source reads all of them,
   * this one is part of that source and is not proposed. A candidate with an empty list is always proposed.
   */
  readonly definingFiles: readonly string[]
  /** True for manifests without Flux or Argo CD objects, which may be joined with their siblings. */
  readonly isPlain?: boolean
}

const networkingOrWorkloadKind = /^(?:Service|Ingress|\w+Route|Gateway|NetworkPolicy|Deployment|StatefulSet)$/

/** Returns the kinds of a file's objects. Block-style YAML is not parsed, so a manifest with a syntax error counts. */
function kindsIn({ text, name }: ManifestFile): readonly string[] {
  if (!text.includes('apiVersion')) return []
  const kinds = [...text.matchAll(/^kind: *["']?(\w*)/gm)].map(([, kind = '']) => kind)
  if (/^apiVersion:/m.test(text) && !kinds.some((kind) => kind.endsWith('List'))) return kinds
  return parseManifests(text, name).objects.flatMap(({ apiVersion, kind }) => (apiVersion && kind ? kind : []))
}

/**
 * Proposes one environment for each Flux cluster, stage of kustomize overlays, ApplicationSet and group of plain
 * manifests, and for each chart with its defaults or with one of its values files.
 *
 * @param excluded - the `exclude` patterns of an existing kubewire.yaml
 */
export function proposeEnvironments(
  directory: string,
  render: (environment: Environment) => Input = loadEnvironment,
  excluded: readonly string[] = [],
): ProjectSettings['environments'] {
  const root = repositoryRoot(directory)
  const exclude = [...ignoredDirectories, ...(isChart(directory) ? chartContents : []), ...excluded]
  const tree = scanDirectory(directory, { recursive: true, exclude }, { skipped: [], hasSkippedSubdirectories: false })
  const relativePath = (path: string): string => relative(directory, path) || '.'
  const config: RepositoryConfig = { directory, root, settings: { environments: {}, exclude: excluded } }
  const index = createFileIndex(config)
  const environmentOf = (source: EnvironmentSource): Environment => ({ name: '', config, sources: [source] })
  const inputs = new Map<string, Input | undefined>()
  const inputOf = (source: EnvironmentSource): Input | undefined => {
    const key = JSON.stringify(source)
    if (!inputs.has(key)) inputs.set(key, tryRendering(environmentOf(source), render))
    return inputs.get(key)
  }
  /** Also returns undefined if a chart lacks a dependency, or if there are no objects. */
  const wholeInputOf = (source: EnvironmentSource): Input | undefined => {
    const input = inputOf(source)
    return input && tryRendering(environmentOf(source), (one) => requireRenderedEnvironment(one, input))
  }
  const selection = new SourceSelection(
    (source) => new Set(inputOf(source)?.readPaths?.map((path) => resolve(root, path))),
  )
  const manifests = tree.files.filter(
    (file) => kindsIn(file).length > 0 && !basename(file.name).startsWith('kustomization.'),
  )
  const kustomizations = tree.kustomizations.flatMap((one) => readKustomization(one) ?? [])
  const absolutePathOf = (source: EnvironmentSource): string => resolve(directory, pathOfSource(source))
  const findGenerated = readApplicationSets(tree.files, root)
  const generatedAt = (path: string): GeneratedDirectory | undefined =>
    findGenerated(relative(root, isDirectory(path) ? path : dirname(path)))
  const withNamespace = (source: EnvironmentSource): EnvironmentSource => {
    const namespace = generatedAt(absolutePathOf(source))?.namespace
    return namespace === undefined ? source : { ...source, namespace }
  }
  const generatedPaths = [...new Set(manifests.flatMap(({ name }) => generatedAt(name)?.path ?? []))].map((path) =>
    join(root, path),
  )
  // First the directories that Flux or Argo CD starts from, such as `clusters/prod`, which are always kept.
  for (const path of findBootstrapDirectories(root, manifests, kustomizations))
    selection.add({ source: { directory: relativePath(path) }, definingFiles: [] })

  // Then kustomizations and manifests, those with the most files first. They may include smaller ones, which then need
  // not be rendered.
  const candidates = findTopLevelCandidates(tree, manifests, kustomizations, generatedPaths).map((candidate) => ({
    ...candidate,
    source: withNamespace(candidate.source),
    fileCount: index.findInputFiles(environmentOf(candidate.source)).size,
  }))
  for (const candidate of candidates.sort((a, b) => b.fileCount - a.fileCount)) selection.add(candidate)

  // Charts come last. Any YAML file that is neither a manifest nor read by an earlier source may hold their values.
  const possibleValuesFiles = tree.files.filter(
    (file) => !manifests.includes(file) && !selection.hasRead(file.name) && /\.ya?ml$/.test(file.name),
  )
  const rendersValidObjects = (source: EnvironmentSource): boolean =>
    wholeInputOf(source)?.problems.some(isFailingProblem) === false
  addChartSources(selection, tree, possibleValuesFiles, rendersValidObjects)
  // What an ArtifactGenerator deploys belongs to its Flux cluster, although rendering does not follow it.
  const artifactDirectories = selection.chosen
    .flatMap(({ source }) => inputOf(source) ?? [])
    .flatMap((input) => findArtifactDirectories(input, root))
  const isArtifact = (path: string): boolean => artifactDirectories.some((one) => isInside(resolve(path), one))
  const chosen = selection.chosen.map((one) =>
    isArtifact(absolutePathOf(one.source)) ? { ...one, isPlain: false } : { ...one, source: withNamespace(one.source) },
  )
  const unreadManifests = manifests.filter(({ name }) => !selection.hasRead(name) && !isArtifact(name))
  // A source with an unreadable file refers to nothing, because it would leave its whole group without tests.
  const objectsOf = (source: EnvironmentSource): Input['objects'] => {
    const input = inputOf(source)
    return input === undefined || input.problems.some(isUnreadableInput) ? [] : input.objects
  }
  const supporting = findSupportingSources(tree, unreadManifests, chosen).map(withNamespace)
  const plainPaths = [...chosen.flatMap(({ source, isPlain }) => (isPlain ? source : [])), ...supporting].map(
    absolutePathOf,
  )
  const parents = findParentDirectories({
    directory,
    root,
    plainPaths,
    otherPaths: [
      ...generatedPaths,
      ...[...tree.kustomizations, ...tree.charts].map((path) => resolve(path)),
      ...chosen
        .flatMap(({ source, isPlain }) => (isPlain ? [] : declaredPaths(environmentOf(source))))
        .map((path) => resolve(path)),
      ...manifests.map(({ name }) => resolve(name)).filter(createOutsideTest(plainPaths)),
    ],
    isExcluded: buildExclusionFilter(config),
    render: (path) => inputOf({ directory: relativePath(path) }),
  })
  const isOutside = createOutsideTest(parents)
  const isOutsideParents = (source: EnvironmentSource): boolean => isOutside(absolutePathOf(source))
  const parentCandidates = parents.map((path) => ({
    source: { directory: relativePath(path) },
    definingFiles: [],
    isPlain: chosen.some(({ source }) => isInside(absolutePathOf(source), path)),
  }))
  const applications = [...chosen.map(({ source }) => source), ...supporting].flatMap((source) => {
    const path = absolutePathOf(source)
    const generated = generatedAt(path)
    const mayJoin = source.kustomization !== undefined || (generated !== undefined && source.values === undefined)
    const input = mayJoin && !isArtifact(path) ? wholeInputOf(source) : undefined
    if (input === undefined || input.problems.some(isUnreadableInput)) return []
    return { source, segments: relative(root, path).split('/'), objects: input.objects, generated }
  })
  const groups = groupSources(
    [...chosen.filter(({ source }) => isOutsideParents(source)), ...parentCandidates.filter(({ isPlain }) => isPlain)],
    [
      ...supporting.filter(isOutsideParents),
      ...parentCandidates.flatMap(({ source, isPlain }) => (isPlain ? [] : source)),
    ],
    joinApplications(applications).map((group) => group.map(({ source }) => source)),
    objectsOf,
  )
  return buildNamedEnvironments(groups)
}

/** Returns a test for whether an absolute path is neither one of `paths` nor below one. */
function createOutsideTest(paths: readonly string[]): (path: string) => boolean {
  const all = new Set(paths)
  const isOutside = (path: string): boolean => !all.has(path) && (path === dirname(path) || isOutside(dirname(path)))
  return isOutside
}

/** Returns sources for the plain manifests that make no environment by themselves, such as Namespaces and grants. */
function findSupportingSources(
  tree: ManifestTree,
  unreadManifests: readonly ManifestFile[],
  chosen: readonly SourceCandidate[],
): readonly EnvironmentSource[] {
  const chosenPaths = chosen.map(({ source }) => resolve(tree.directory, pathOfSource(source)))
  const plainPaths = chosenPaths.filter((_, index) => chosen[index]?.isPlain)
  const otherPaths = [
    ...tree.kustomizations,
    ...tree.charts,
    ...chosenPaths.filter((path) => !plainPaths.includes(path)),
  ]
  // A source that does not render has read nothing, but its files are not free either.
  const files = unreadManifests.filter(
    ({ name, text }) =>
      !fluxOrArgoPattern.test(text) &&
      ![...plainPaths, ...otherPaths].some((path) => isInside(resolve(name), resolve(path))),
  )
  const innerPaths = [...plainPaths, ...otherPaths, ...files.map(({ name }) => dirname(name))].map((path) =>
    resolve(path),
  )
  return [...Map.groupBy(files, ({ name }) => dirname(name))].flatMap(
    ([path, ownFiles]): readonly EnvironmentSource[] =>
      innerPaths.some((inner) => inner !== resolve(path) && isInside(inner, resolve(path)))
        ? ownFiles.map(({ name }) => ({ file: relative(tree.directory, name) }))
        : [{ directory: relative(tree.directory, path) }],
  )
}

/**
 * Adds one source for each values file of each chart, inside or outside the chart, or one for its defaults if it has
 * none. A chart with values files gets one for its defaults too, if they render valid objects and no earlier source has
 * read the chart.
 */
function addChartSources(
  selection: SourceSelection,
  tree: ManifestTree,
  possibleValuesFiles: readonly ManifestFile[],
  rendersValidObjects: (source: EnvironmentSource) => boolean,
): void {
  const { directory } = tree
  const relativePath = (path: string): string => relative(directory, path) || '.'
  const charts = [...(isChart(directory) ? [directory] : []), ...tree.charts].filter(
    (chart) => !/^type:\s*["']?library/m.test(readFileText(join(chart, 'Chart.yaml'))),
  )
  const keysByChart = new Map(charts.map((chart) => [chart, readChartValueKeys(chart)]))
  const valuesByChart = Map.groupBy(possibleValuesFiles, (file) => guessChartOfValuesFile(file, keysByChart))
  for (const chart of charts) {
    const valuesOutside = (valuesByChart.get(chart) ?? []).filter((file) => !isInside(file.name, chart))
    const valuesInside = findExtraValuesFiles(chart, directory).filter(({ name }) => !isInInnerChart(name, chart))
    const valuesFiles = [...valuesInside, ...valuesOutside]
    const defaults = { chart: relativePath(chart) }
    if (valuesFiles.length === 0) {
      selection.add({ source: defaults, definingFiles: [chart] })
    } else if (!selection.hasRead(chart) && rendersValidObjects(defaults)) {
      // No `definingFiles`, because the sources with values files read the chart too, and would replace this one.
      selection.add({ source: defaults, definingFiles: [] })
    }
    for (const { name } of valuesFiles)
      selection.add({ source: { ...defaults, values: [relativePath(name)] }, definingFiles: [name] })
  }
}

/** The sources to propose. A source that another includes, as an overlay includes its base, is not among them. */
class SourceSelection {
  chosen: readonly SourceCandidate[] = []
  /** The absolute paths that were read while rendering the added sources. */
  readonly #readPaths = new Set<string>()
  readonly #pathsReadBy: (source: EnvironmentSource) => ReadonlySet<string>

  constructor(pathsReadBy: (source: EnvironmentSource) => ReadonlySet<string>) {
    this.#pathsReadBy = pathsReadBy
  }

  /** Adds a candidate, unless the chosen sources include it, and removes the chosen sources that it includes. */
  add(candidate: SourceCandidate): void {
    if (isCoveredByReadPaths(candidate, this.#readPaths)) return
    const readPaths = this.#pathsReadBy(candidate.source)
    this.chosen = [...this.chosen.filter((other) => !isCoveredByReadPaths(other, readPaths)), candidate]
    for (const path of readPaths) this.#readPaths.add(path)
  }

  hasRead(path: string): boolean {
    return this.#readPaths.has(resolve(path))
  }
}

function isCoveredByReadPaths({ definingFiles }: SourceCandidate, readPaths: ReadonlySet<string>): boolean {
  return definingFiles.length > 0 && definingFiles.every((file) => readPaths.has(resolve(file)))
}

/**
 * Returns the directories that bootstrap a cluster. Each contains the manifest of a Flux or Argo CD object that deploys
 * that same directory, as `flux-system` does. A manifest does not count if a kustomization outside the directory lists
 * it.
 */
function findBootstrapDirectories(
  root: string,
  manifests: readonly ManifestFile[],
  kustomizations: readonly Kustomization[],
): ReadonlySet<string> {
  const isDeployedFromOutside = (manifest: string, path: string): boolean =>
    kustomizations.some(
      ({ file, localPaths }) => !isInside(resolve(file), path) && localPaths.includes(resolve(manifest)),
    )
  const paths = manifests.flatMap(({ text, name }) =>
    parseReleases(text, name)
      .flatMap((release) => bootstrappedPath(root, release, name) ?? [])
      .filter((path) => !isDeployedFromOutside(name, path)),
  )
  return new Set(paths)
}

/**
 * Returns the kustomizations (except components) and the plain manifests that no kustomization includes. A manifest
 * counts only if it has a networking, Flux or Argo CD object, a Deployment or a StatefulSet, and is not next to a
 * kustomization file.
 */
function findTopLevelCandidates(
  tree: ManifestTree,
  manifests: readonly ManifestFile[],
  kustomizations: readonly Kustomization[],
  generatedPaths: readonly string[],
): readonly SourceCandidate[] {
  const relativePath = (path: string): string => relative(tree.directory, path) || '.'
  const included = new Set(kustomizations.flatMap(({ localPaths }) => localPaths))
  const overlays = kustomizations
    .filter(({ file, fields }) => fields['kind'] !== 'Component' && !included.has(resolve(dirname(file))))
    .map(({ file }) => ({ definingFiles: [file], source: { kustomization: relativePath(dirname(file)) } }))
  const standaloneManifests = manifests
    .filter(({ name }) => !included.has(resolve(name)) && !tree.kustomizations.includes(dirname(name)))
    .filter(
      (file) => kindsIn(file).some((kind) => networkingOrWorkloadKind.test(kind)) || fluxOrArgoPattern.test(file.text),
    )
  const byDirectory = Map.groupBy(standaloneManifests, ({ name }) => dirname(name))
  const releaseFiles = manifests.filter(({ text }) => fluxOrArgoPattern.test(text))
  const arePlainBelow = (path: string): boolean => !releaseFiles.some(({ name }) => isInside(name, path))
  const manifestCandidates = [...byDirectory].flatMap(([path, files]): readonly SourceCandidate[] =>
    // A directory source includes its subdirectories, so list the files individually if a chart, a kustomization or a
    // directory with its own namespace is below it.
    [...tree.kustomizations, ...tree.charts, ...generatedPaths.map((one) => dirname(one))].some((one) =>
      isInside(one, path),
    )
      ? files.map(({ name }) => ({
          definingFiles: [name],
          source: { file: relativePath(name) },
          isPlain: arePlainBelow(name),
        }))
      : [
          {
            definingFiles: files.map(({ name }) => name),
            source: { directory: relativePath(path) },
            isPlain: arePlainBelow(path),
          },
        ],
  )
  return [...overlays, ...manifestCandidates]
}

/**
 * Returns the source directory of a release (a Flux or Argo CD object), if the release deploys its own manifest from
 * there. Without `recurse` or a kustomization, Argo CD reads no subdirectory, so an Application in a subdirectory does
 * not deploy itself.
 */
export function bootstrappedPath(root: string, release: Release, manifest: string): string | undefined {
  const path = resolveReleaseSource({ root }, release)
  if (path === undefined || !isInside(resolve(manifest), path) || isChart(path)) return undefined
  const readsSubdirectories = release.isRecursive || findKustomizationFile(path) !== undefined
  return readsSubdirectories || dirname(resolve(manifest)) === path ? path : undefined
}

/** Returns undefined if rendering fails. A failing source is still proposed, and `init` reports its error. */
function tryRendering(environment: Environment, render: (environment: Environment) => Input): Input | undefined {
  try {
    return render(environment)
  } catch (error) {
    if (error instanceof InputError) return undefined
    throw error
  }
}

/** Reports whether a file below `chart` belongs to another chart that is nested in it. */
function isInInnerChart(path: string, chart: string): boolean {
  const parent = dirname(resolve(path))
  return parent !== resolve(chart) && (isChart(parent) || isInInnerChart(parent, chart))
}
