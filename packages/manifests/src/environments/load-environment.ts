// Renders an environment of kubewire.yaml (a named set of charts, kustomizations and manifests) into the `Input` that
// `@kubewire/analysis` takes.

import { existsSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { type IngressOptions, type Input, InputError, type ManifestFile, type Skipped } from '@kubewire/analysis'
import { type InternalInput, optionsOfControllerFlags } from '@kubewire/analysis/internal'
import { withoutUndefined } from '@kubewire/kube-model/internal'
import ignore from 'ignore'
import { DownloadError } from '../downloads.ts'
import type { ReadHooks } from '../files/find-files.ts'
import { renderAndDecode } from '../files/load-files.ts'
import { findUnresolvedVariables } from '../gitops/flux-variables.ts'
import { escapeCommas, type Release } from '../gitops/release.ts'
import { findKustomizationFile } from '../kustomizations.ts'
import { createKustomizer } from '../kustomize/kustomizer.ts'
import { isChart, isDirectory } from '../read-file.ts'
import { renderSources } from '../repository/render-repository.ts'
import type { RenderedTree } from '../repository/rendered-tree.ts'
import type { Repository } from '../repository/repository.ts'
import { scanDirectory } from '../repository/scan-directory.ts'
import { createWorkspace } from '../workspace.ts'
import { configFileName, type Environment, pathOfSource, type RepositoryConfig } from './config.ts'
import type { EnvironmentSource } from './config-schema.ts'

/**
 * Options that the caller adds to the environment's declaration. Downloads can be allowed only here, never in
 * kubewire.yaml.
 */
export interface EnvironmentOptions {
  readonly allowsDownloads?: boolean | undefined
  /** Values for Flux's `${…}` variables. They override those that the environment declares. */
  readonly variables?: Release['variables']
  /** Further `.gitignore` patterns of paths to skip. */
  readonly exclude?: readonly string[] | undefined
  /** The default namespace, unless the environment declares one. */
  readonly namespace?: string | undefined
}

/**
 * An environment declares the settings of ingress-nginx in `controller.config`. The controller takes its settings from
 * a ConfigMap, so `loadEnvironment` generates one with this name.
 */
const configMapMetadata = { namespace: 'kubewire', name: 'ingress-nginx-controller' }

/** Returns the ingress controller options that the environment declares. */
export function controllerOptionsIn({ controller: { flags = {}, config } = {} }: Environment): IngressOptions {
  return {
    ...optionsOfControllerFlags(flags),
    ...(config && { configMap: `${configMapMetadata.namespace}/${configMapMetadata.name}` }),
  }
}

/**
 * Returns a predicate for the paths to skip: kubewire.yaml itself, and matches of its `exclude` patterns or of
 * `extraPatterns`.
 */
export function buildExclusionFilter(
  { directory, settings }: RepositoryConfig,
  extraPatterns: readonly string[] = [],
): (path: string) => boolean {
  const patterns = ignore({ ignorecase: false, allowRelativePaths: true }).add([
    `/${configFileName}`,
    ...(settings.exclude ?? []),
    ...extraPatterns,
  ])
  return (path) => patterns.ignores((relative(directory, path) || '.') + (isDirectory(path) ? '/' : ''))
}

/**
 * Renders the environment's sources, and the Flux and Argo CD objects in them.
 *
 * @throws InputError when a download fails, or a declared source does not exist or does not render. A chart that fails for lack of a
 * dependency, and a Flux or Argo CD object that fails, are listed in the result's `skipped` instead.
 */
export function loadEnvironment(
  environment: Environment,
  options: EnvironmentOptions = {},
  hooks: ReadHooks = {},
): Input {
  const { config, controller } = environment
  const { root } = config
  const { allowsDownloads = false } = options
  const defaultNamespace = environment.namespace ?? options.namespace
  const workspace = createWorkspace(hooks.unstableFields, hooks.chartApis)
  const isExcluded = buildExclusionFilter(config, options.exclude)
  const kustomizer = createKustomizer(workspace, root, allowsDownloads)
  const render = (): RenderedTree => {
    const { tree, filesByPath, addDirectoryToTree, generatorSources } = createLazyTree(config, isExcluded)
    const output = renderSources(
      { tree, filesByPath, root, workspace, kustomizer, allowsDownloads, defaultNamespace, addDirectoryToTree },
      environment.sources.map((source) => translateEnvironmentSource(source, config)),
      {
        allowsDownloads,
        variables: { ...environment.variables, ...withoutUndefined(options.variables) },
        onProgress: hooks.onProgress,
      },
    )
    output.skipped.push(...generatorSources)
    if (controller?.config)
      output.files.push({
        name: join(config.directory, configFileName),
        text: JSON.stringify({
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: configMapMetadata,
          data: controller.config,
        }),
      })
    // A file that turned out to be Helm values is not decoded.
    return { ...output, files: output.files.filter(({ name }) => !output.valuesFiles.has(resolve(name))) }
  }
  try {
    const { collected: output, input } = renderAndDecode(workspace, render, defaultNamespace, hooks)
    // `readPaths` lists the files and charts that the environment is rendered from. A file that is not a manifest
    // contributed nothing, so it is left out.
    const nonManifests = new Set(
      input.skipped?.flatMap(({ name, reason }) => (reason === 'not-manifest' ? resolve(name) : [])),
    )
    return {
      ...input,
      readPaths: output.readPaths.filter((path) => !nonManifests.has(path)).map((path) => relative(root, path)),
      unresolvedVariables: [...new Set(output.files.flatMap(({ text }) => findUnresolvedVariables(text)))]
        .filter((name) => !output.escapedVariables.has(name))
        .sort(),
      // The Helm values whose changes `diff` ignores.
      harmlessValues: config.settings.diff?.harmlessValues ?? [],
      podCidrs: environment.networks?.pods ?? [],
    }
  } catch (error) {
    if (!(error instanceof InputError)) throw error
    const ErrorClass = error instanceof DownloadError ? DownloadError : InputError
    throw new ErrorClass(`environment ${environment.name}: ${error.message}`, { cause: error })
  } finally {
    workspace.close()
  }
}

/** The files of a repository. It starts empty, so that only the directories that are deployed are read. */
interface LazyTree extends Pick<Repository, 'tree' | 'filesByPath'> {
  /** Adds the files and kustomizations below a directory. Rendering calls it for each plain directory deployed. */
  readonly addDirectoryToTree: (directory: string) => void
  /**
   * The files that `addDirectoryToTree` has found and that another tool turns into manifests, such as Jsonnet files.
   */
  readonly generatorSources: readonly Skipped[]
}

function createLazyTree(config: RepositoryConfig, isExcluded: (path: string) => boolean): LazyTree {
  const { root } = config
  // The root, written in the same style (relative or absolute) as the path of kubewire.yaml, for messages.
  const shownRoot = join(config.directory, relative(config.directory, root))
  const filesByPath = new Map<string, ManifestFile>()
  const kustomizations: string[] = []
  const generatorSources: Skipped[] = []
  const addDirectoryToTree = (directory: string): void => {
    // The last argument receives what `scanDirectory` skips. Its `hasSkippedSubdirectories` is unused in a recursive
    // scan.
    const subtree = scanDirectory(
      join(shownRoot, relative(root, directory)),
      { recursive: true, isExcluded },
      { skipped: generatorSources, hasSkippedSubdirectories: false },
    )
    for (const file of subtree.files) filesByPath.set(resolve(file.name), { ...file, id: relative(root, file.name) })
    kustomizations.push(...subtree.kustomizations.filter((path) => !isExcluded(path) && !kustomizations.includes(path)))
  }
  return {
    tree: { directory: shownRoot, files: [], kustomizations, charts: [] },
    filesByPath,
    addDirectoryToTree,
    generatorSources,
  }
}

/**
 * Like `loadEnvironment`, but stricter, so that lint and tests do not pass merely because nothing was rendered.
 *
 * @throws InputError also when a declared chart failed for lack of a dependency, or when there are no objects. Having
 * no objects is accepted if a problem is reported, or a remote source or a Flux or Argo CD object was skipped.
 */
export function loadEnvironmentStrictly(...args: Parameters<typeof loadEnvironment>): Input {
  const [environment] = args
  return requireRenderedEnvironment(environment, loadEnvironment(...args))
}

/** In an environment, the reason `chart` means a missing dependency: any other failure of a declared chart throws. */
export const findChartWithoutDependencies = ({ skipped }: Input): Skipped | undefined =>
  skipped?.find(({ reason }) => reason === 'chart')

/** Applies the checks of `loadEnvironmentStrictly` to an input that is already rendered, and returns it. */
export function requireRenderedEnvironment({ name }: Environment, input: InternalInput): Input {
  const { objects, problems, skipped = [] } = input
  const failedChart = findChartWithoutDependencies(input)
  if (failedChart !== undefined)
    throw new InputError(`environment ${name}: ${failedChart.why}; its dependencies need --allow-downloads`)
  const hasSkippedSource = skipped.some(({ reason }) => reason === 'release' || reason === 'remote')
  if (objects.length + problems.length === 0 && !hasSkippedSource && input.temporaryHooks === undefined)
    throw new InputError(`environment ${name}: expected Kubernetes objects, found none`)
  return input
}

/** Converts a source of kubewire.yaml to a `Release`: a path to render, with its parameters. */
function translateEnvironmentSource(source: EnvironmentSource, { directory, root }: RepositoryConfig): Release {
  const { chart, kustomization, file, values = [], set = {}, release = 'release-name', namespace } = source
  const name = pathOfSource(source)
  const path = resolve(directory, name)
  const fromRoot = (declared: string): string => relative(root, resolve(directory, declared))
  if (!existsSync(path)) throw new InputError(`${name} does not exist; correct or remove that source in kubewire.yaml`)
  if (chart !== undefined) {
    if (!isChart(path) && !path.endsWith('.tgz')) throw new InputError(`${name} has no Chart.yaml`)
    const pairs = Object.entries(set).map(([key, value]) => `${key}=${escapeCommas(value)}`)
    return {
      name,
      path: fromRoot(name),
      namespace,
      isChart: true,
      helm: { release, valuesFiles: values.map(fromRoot), values: [], set: pairs, setString: [] },
    }
  }
  if (kustomization !== undefined && findKustomizationFile(path) === undefined)
    throw new InputError(`${name} has no kustomization.yaml`)
  const expectedType = file === undefined ? 'directory' : 'file'
  const actualType = isDirectory(path) ? 'directory' : 'file'
  if (actualType !== expectedType) throw new InputError(`${name} is not a ${expectedType}`)
  return { name, path: fromRoot(name), namespace, isRecursive: true }
}
