// kubewire.yaml: what a repository deploys, so that nothing has to be guessed.
import { existsSync, lstatSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { ArgumentError } from '@kubewire/analysis'
import { quoteFound } from '@kubewire/kube-model'
import { configSchema, type Settings, type Source } from './config-schema.ts'
import { isInside, repositoryRoot } from './kustomizations.ts'
import { isDirectory, readFileText } from './read-file.ts'
import { type Misfit, readYamlFile } from './schema.ts'

/** The name of the file. */
export const configName = 'kubewire.yaml'

/** A kubewire.yaml and where it lies. */
export interface Config {
  /** Its paths count from here. */
  readonly directory: string
  /** The absolute path of the repository. */
  readonly root: string
  readonly settings: Settings
}

/** One of its environments. */
export type Environment = Settings['environments'][string] & { readonly name: string; readonly config: Config }

/**
 * The configuration that a path names: the file itself, or its directory.
 *
 * @throws InputError when it does not fit the schema, or names something outside the repository
 */
export function configAt(path: string): Config | undefined {
  const directory = basename(path) === configName ? dirname(path) : path
  const file = join(directory, configName)
  // The manifests that install Kubewire may have this name.
  if (!existsSync(file) || /^apiVersion:|^\s*\{[^{]*"apiVersion"/m.test(readFileText(file))) return undefined
  const place = { directory, root: repositoryRoot(directory) }
  const outside = (settings: Settings): readonly Misfit[] =>
    namedPaths(settings)
      .filter(({ text }) => !staysInside(place, text))
      .map(({ path, text }) => ({ path, message: `expected a path in the repository, found ${quoteFound(text)}` }))
  return { ...place, settings: readYamlFile(configSchema, file, outside) }
}

/** The configuration of a directory, or the nearest one above it in its repository. */
export function configAbove(start: string): Config | undefined {
  const root = repositoryRoot(start)
  for (let directory = start; ; directory = join(directory, '..')) {
    const config = configAt(directory)
    if (config !== undefined || resolve(directory) === root) return config
  }
}

/** The environments of a configuration, for another copy of the repository. Sources and values that it lacks are left out. */
export function borrowedConfig({ settings: { environments, exclude = [] } }: Config, directory: string): Config {
  const place = { directory, root: repositoryRoot(directory) }
  const isThere = (path: string): boolean => existsSync(join(directory, path)) && staysInside(place, path)
  const entries = Object.entries(environments).map(([name, environment]) => {
    const sources = environment.sources
      .filter((one) => isThere(pathOfSource(one)))
      .map((one) => (one.values ? { ...one, values: one.values.filter(isThere) } : one))
    return [name, { ...environment, sources }]
  })
  return { ...place, settings: { environments: Object.fromEntries(entries), exclude } }
}

/** All environments. */
export function environmentsOf(config: Config): readonly Environment[] {
  return Object.entries(config.settings.environments).map(([name, declared]) => ({ ...declared, name, config }))
}

/** @throws ArgumentError unless the name is that of an environment, or is empty and there is only one */
export function chooseEnvironment(config: Config, name = ''): Environment {
  const all = environmentsOf(config)
  const found = name === '' && all.length === 1 ? all[0] : all.find((one) => one.name === name)
  if (found !== undefined) return found
  throw new ArgumentError(
    `expected --env (env, in a program) with one of ${all.map((one) => one.name).join(', ')}${name && `, found ${quoteFound(name)}`}`,
  )
}

/** Its chart, directory or file. */
export const pathOfSource = ({ chart, kustomization, directory, file }: Source): string =>
  chart ?? kustomization ?? directory ?? file ?? '.'

/** The sources and values files of an environment. */
export function declaredPaths({ sources, config }: Environment): readonly string[] {
  return sources
    .flatMap((one) => [pathOfSource(one), ...(one.values ?? [])])
    .map((path) => join(config.directory, path))
}

function namedPaths({
  environments,
  diff,
  lint,
}: Settings): readonly { readonly path: Misfit['path']; readonly text: string }[] {
  return [
    ...Object.entries(environments).flatMap(([name, { sources }]) =>
      sources.flatMap((one, at) =>
        [pathOfSource(one), ...(one.values ?? [])].map((text) => ({
          path: ['environments', name, 'sources', at],
          text,
        })),
      ),
    ),
    ...(diff?.accepted === undefined ? [] : [{ path: ['diff', 'accepted'], text: diff.accepted }]),
    ...(lint?.baseline === undefined ? [] : [{ path: ['lint', 'baseline'], text: lint.baseline }]),
  ]
}

/** Also through links, and for a file that does not exist yet. Git's own files are no part of a repository. */
function staysInside({ directory, root }: Omit<Config, 'settings'>, path: string): boolean {
  const wanted = resolve(directory, path)
  let existing = wanted
  while (!isDirectory(dirname(existing)) || lstatSync(existing, { throwIfNoEntry: false }) === undefined)
    existing = dirname(existing)
  if (!isInside(wanted, root) || !existsSync(existing)) return false
  const [real, home] = [realpathSync(existing), realpathSync(root)]
  return isInside(real, home) && !isInside(real, join(home, '.git'))
}
