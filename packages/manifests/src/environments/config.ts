// Finds and reads kubewire.yaml. The file declares a repository's environments (named sets of charts, kustomizations
// and manifests that are deployed together), so that they need not be guessed.
import { existsSync, lstatSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { ArgumentError } from '@kubewire/analysis'
import { quoteFound } from '@kubewire/kube-model'
import { isInside, repositoryRoot } from '../kustomizations.ts'
import { isDirectory, readFileText } from '../read-file.ts'
import { readYamlFile, type SchemaError } from '../schema.ts'
import { configSchema, type EnvironmentSource, type ProjectSettings } from './config-schema.ts'

export const configFileName = 'kubewire.yaml'

/** A parsed kubewire.yaml and its location. */
export interface RepositoryConfig {
  /** The file's directory, which the paths in it are relative to. */
  readonly directory: string
  /** The absolute path of the repository root. */
  readonly root: string
  readonly settings: ProjectSettings
}

/** An environment of kubewire.yaml, with its name and the file that declares it. */
export type Environment = ProjectSettings['environments'][string] & {
  readonly name: string
  readonly config: RepositoryConfig
}

/**
 * Reads the kubewire.yaml at `path`, which is the file itself or its directory. Returns `undefined` if there is none,
 * or if the file is a Kubernetes manifest.
 *
 * @throws InputError when the file does not match the schema, or names a path outside the repository
 */
export function readConfigAt(path: string): RepositoryConfig | undefined {
  const directory = basename(path) === configFileName ? dirname(path) : path
  const file = join(directory, configFileName)
  // A Kubernetes manifest, such as the one that installs Kubewire, may also be called kubewire.yaml.
  if (!existsSync(file) || /^apiVersion:|^\s*\{[^{]*"apiVersion"/m.test(readFileText(file))) return undefined
  const location = { directory, root: repositoryRoot(directory) }
  const checkPathsInside = (settings: ProjectSettings): readonly SchemaError[] =>
    pathsInSettings(settings)
      .filter(({ path }) => !staysInsideRepository(location, path))
      .map(({ yamlField, path }) => ({
        path: yamlField,
        message: `expected a path in the repository, found ${quoteFound(path)}`,
      }))
  return { ...location, settings: readYamlFile(configSchema, file, checkPathsInside) }
}

/** Reads the kubewire.yaml in `start`, or the nearest one above it within the repository. */
export function readNearestConfig(start: string): RepositoryConfig | undefined {
  const root = repositoryRoot(start)
  for (let directory = start; ; directory = join(directory, '..')) {
    const config = readConfigAt(directory)
    if (config !== undefined || resolve(directory) === root) return config
  }
}

/**
 * Applies a configuration's environments to another checkout at `directory`, such as an older revision without a
 * kubewire.yaml. Sources and values files that do not exist there, or that lead out of that checkout, are dropped.
 * Of the other settings, only `exclude` is kept.
 */
export function adaptConfigToCheckout(
  { settings: { environments, exclude = [] } }: RepositoryConfig,
  directory: string,
): RepositoryConfig {
  const location = { directory, root: repositoryRoot(directory) }
  const existsInCheckout = (path: string): boolean =>
    existsSync(join(directory, path)) && staysInsideRepository(location, path)
  const entries = Object.entries(environments).map(([name, environment]) => {
    const sources = environment.sources
      .filter((source) => existsInCheckout(pathOfSource(source)))
      .map((source) => (source.values ? { ...source, values: source.values.filter(existsInCheckout) } : source))
    return [name, { ...environment, sources }]
  })
  return { ...location, settings: { environments: Object.fromEntries(entries), exclude } }
}

/** Returns the environments in the order of their declaration. */
export function environmentsOf(config: RepositoryConfig): readonly Environment[] {
  return Object.entries(config.settings.environments).map(([name, declared]) => ({ ...declared, name, config }))
}

/**
 * Returns the environment called `name`, or the only environment if `name` is empty.
 *
 * @throws ArgumentError when there is no such environment, or `name` is empty and there are several
 */
export function chooseEnvironment(config: RepositoryConfig, name = ''): Environment {
  const all = environmentsOf(config)
  const found = name === '' && all.length === 1 ? all[0] : all.find((environment) => environment.name === name)
  if (found !== undefined) return found
  const names = all.map((environment) => environment.name).join(', ')
  const foundSuffix = name === '' ? '' : `, found ${quoteFound(name)}`
  throw new ArgumentError(`expected --env (env, in a program) with one of ${names}${foundSuffix}`)
}

/** Returns the path of a source, whichever kind it is. */
export const pathOfSource = ({ chart, kustomization, directory, file }: EnvironmentSource): string =>
  chart ?? kustomization ?? directory ?? file ?? '.'

/** Returns the paths of an environment's sources and values files. */
export function declaredPaths({ sources, config }: Environment): readonly string[] {
  return sources
    .flatMap((source) => [pathOfSource(source), ...(source.values ?? [])])
    .map((path) => join(config.directory, path))
}

/** A file path as it is written in the settings, and the YAML field that has it, such as `['lint', 'baseline']`. */
interface DeclaredPath {
  readonly yamlField: SchemaError['path']
  readonly path: string
}

function pathsInSettings({ environments, diff, lint }: ProjectSettings): readonly DeclaredPath[] {
  const paths: DeclaredPath[] = []
  for (const [name, { sources }] of Object.entries(environments))
    for (const [at, source] of sources.entries()) {
      const yamlField = ['environments', name, 'sources', at]
      for (const path of [pathOfSource(source), ...(source.values ?? [])]) paths.push({ yamlField, path })
    }
  if (diff?.accepted !== undefined) paths.push({ yamlField: ['diff', 'accepted'], path: diff.accepted })
  if (lint?.baseline !== undefined) paths.push({ yamlField: ['lint', 'baseline'], path: lint.baseline })
  return paths
}

/**
 * Reports whether a path stays inside the repository and outside `.git`, after resolving symbolic links. For a path
 * that does not exist yet, its nearest existing ancestor is resolved.
 */
function staysInsideRepository({ directory, root }: Omit<RepositoryConfig, 'settings'>, path: string): boolean {
  const absolutePath = resolve(directory, path)
  let existingAncestor = absolutePath
  // Check the parent first, because `lstatSync` throws for a path below a regular file.
  while (
    !isDirectory(dirname(existingAncestor)) ||
    lstatSync(existingAncestor, { throwIfNoEntry: false }) === undefined
  )
    existingAncestor = dirname(existingAncestor)
  // `existsSync` follows links, so it is false here only for a link that does not resolve.
  if (!isInside(absolutePath, root) || !existsSync(existingAncestor)) return false
  const real = realpathSync(existingAncestor)
  const realRoot = realpathSync(root)
  return isInside(real, realRoot) && !isInside(real, join(realRoot, '.git'))
}
