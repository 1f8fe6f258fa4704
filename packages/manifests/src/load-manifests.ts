// From paths to an `Input`, for programs.
import { fileURLToPath } from 'node:url'
import { ArgumentError, type Input } from '@kubewire/analysis'
import { chooseEnvironment, configAt, type Environment } from './config.ts'
import { checkChartValues } from './find-files.ts'
import { kustomizationFile } from './kustomizations.ts'
import { loadWholeEnvironment } from './load-environment.ts'
import { loadFiles } from './load-files.ts'

/** How files are read. */
export interface ManifestOptions {
  /** The environment to read, if the path is a kubewire.yaml or its directory; default: the only one. */
  readonly env?: string
  /** The namespace of objects that name none, and of a chart's release; default `default`. */
  readonly namespace?: string
  /** `.gitignore` patterns of files and directories to skip. */
  readonly exclude?: readonly string[]
  /** Values files of a Helm chart. */
  readonly values?: readonly string[]
  /** `KEY=VALUE` settings of a Helm chart. */
  readonly set?: readonly string[]
  /** The release name of a Helm chart; default `release-name`. */
  readonly release?: string
  /** Fetch remote charts and kustomize bases; otherwise they are skipped. */
  readonly allowsDownloads?: boolean
  /** Flux variables that the repository does not define, such as those of a Secret. */
  readonly variables?: { readonly [name: string]: string }
}

/**
 * Reads manifest files, directories with their subdirectories, Helm charts and kustomizations. Charts and kustomizations
 * are rendered by the `helm` and `kubectl` on `PATH`. A directory that is itself a chart or kustomization is only
 * rendered. What is not rendered is listed in `skipped`.
 *
 * @throws InputError when a path cannot be read or rendered, or there is no object
 * @example
 * const { findings } = lint(loadManifests('k8s/overlays/production'))
 */
export function loadManifests(paths: string | URL | readonly (string | URL)[], options: ManifestOptions = {}): Input {
  return loadPaths(paths, { ...options, allowsDownloads: options.allowsDownloads === true }).input
}

/** As `loadManifests`, but a kustomization that is named fetches its remote parts unless `allowsDownloads` is false. */
export function loadPaths(
  paths: string | URL | readonly (string | URL)[],
  options: ManifestOptions,
): { readonly input: Input; readonly environment?: Environment } {
  const all = [paths].flat().map((path) => (typeof path === 'string' ? path : fileURLToPath(path)))
  const config = all.length === 1 ? configAt(all[0] ?? '') : undefined
  checkChartValues(options, config ? [] : all)
  if (config !== undefined) {
    const environment = chooseEnvironment(config, options.env)
    return { input: loadWholeEnvironment(environment, options), environment }
  }
  if (options.env !== undefined) throw new ArgumentError('env needs one path: a kubewire.yaml, or its directory')
  const kustomize = all.filter((path) => kustomizationFile(path) !== undefined)
  const input = loadFiles({
    ...options,
    filename: all.filter((path) => !kustomize.includes(path)),
    kustomize,
    recursive: true,
    'allow-downloads': options.allowsDownloads,
  })
  return { input }
}
