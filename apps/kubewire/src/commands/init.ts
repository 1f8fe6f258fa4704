// `kubewire init` proposes a kubewire.yaml from the charts, kustomizations and manifests of a repository. `--ci` also
// writes scenario files and a GitHub workflow, and `--accept` records intended changes.
//
// kubewire.yaml lists environments, such as staging and production. Each has sources: the charts, kustomizations and
// manifests that are deployed together. Scenario files are the assertions that `kubewire test` checks.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Input } from '@kubewire/analysis'
import { titledListLines } from '@kubewire/analysis/internal'
import {
  type Config,
  checkedWhole,
  configAt,
  configName,
  type Environment,
  environmentsOf,
  isDirectory,
  loadEnvironment,
  type ProjectSettings,
  pathOfSource,
  proposeEnvironments,
  repositoryRoot,
} from '@kubewire/manifests/internal'
import { type CliCommand, defineCommand } from '../command.ts'
import { exitCode, InputError, UsageError } from '../exit-code.ts'
import { noteLines, type Output } from '../output/output.ts'
import { guardWrite } from '../output/write-file.ts'
import { adviceOn, adviceOnVariables, needsSnippetSettings, snippetSettings } from '../starter/advice.ts'
import { ciFiles, type StarterFile } from '../starter/ci-files.ts'
import type { Rendered } from '../starter/plan-tests.ts'
import { printConfig } from '../starter/print-config.ts'
import { gitPackageOf } from '../starter/workflow.ts'
import { acceptChanges } from './init-accept.ts'

const flags = {
  ci: {
    kind: 'bool',
    default: false,
    help: 'also write rule tests of what holds today, a GitHub workflow, and a copy of kubewire for it; existing files stay',
  },
  'install-from': {
    kind: 'string',
    default: '',
    help: "with --ci: URL#COMMIT of Kubewire's git repository, which the workflow builds instead of running a copy",
  },
  accept: {
    kind: 'string',
    default: '',
    help: 'record what diff finds since this target branch as intended, and update the generated tests',
  },
  'allow-downloads': {
    kind: 'bool',
    default: false,
    help: 'with --accept: compare remote charts and bases, if the diff of your workflow does',
  },
  'dry-run': { kind: 'bool', default: false, help: 'print the files instead of writing them' },
} as const

/**
 * Renders the charts, kustomizations and manifests of an environment (one deployment in kubewire.yaml) into objects.
 */
type Render = (environment: Environment) => Input

export const command: CliCommand = defineCommand({
  usage: '[DIRECTORY] [flags]',
  takesArguments: true,
  flags,
  run: async ({ values, given, args: [directory = '.', ...more], output }) => {
    if (more.length > 0 || !isDirectory(directory)) throw new UsageError('expected one directory')
    if (given.has('install-from') && !values.ci) throw new UsageError('--install-from needs --ci')
    if (given.has('allow-downloads') && !given.has('accept')) throw new UsageError('--allow-downloads needs --accept')
    const gitPackage = given.has('install-from') ? gitPackageOf(values['install-from']) : undefined
    const render = cachedRenderer(output)
    const file = join(directory, configName)
    if (given.has('accept')) {
      const config = configAt(directory)
      if (values.ci || values.accept === '') throw new UsageError('expected --accept TARGET_BRANCH, without --ci')
      if (config === undefined) throw new UsageError(`--accept needs ${file}; run kubewire init --ci first`)
      const rendered = environmentsOf(config).map((environment) => tryRendering(environment, render))
      // The flag's value is `undefined` unless it was given.
      const allowsDownloads = given.has('allow-downloads') && values['allow-downloads']
      return acceptChanges(config, rendered, { ...values, 'allow-downloads': allowsDownloads }, output)
    }
    // With `--ci`, an existing kubewire.yaml is used instead of the proposal, and is not overwritten.
    const existingConfig = values.ci ? configAt(directory) : undefined
    if (existsSync(file) && !values['dry-run'] && existingConfig === undefined)
      throw new UsageError(`${file} already exists; --dry-run prints a new proposal`)
    const proposal = proposeConfig(directory, render)
    const config = existingConfig ?? proposal
    const rendered = environmentsOf(config).map((environment) => tryRendering(environment, render))
    if (rendered.length === 0) throw new InputError(`found no chart, kustomization or manifest in ${directory}`)
    noteLines(output, [
      ...rendered.flatMap(({ lines }) => lines),
      ...adviceOn(
        config,
        rendered.flatMap(({ input }) => input ?? []),
      ),
    ])
    // An environment that does not render would fail every run of the workflow, so it is written commented out.
    const isNewCiConfig = values.ci && existingConfig === undefined
    const broken = isNewCiConfig ? rendered.filter(({ input }) => input === undefined) : []
    const used = rendered.filter((result) => !broken.includes(result))
    if (used.length === 0)
      throw new InputError('no environment renders; run kubewire init without --ci, and edit its file')
    const { files = [], notes = [] } = values.ci ? await ciFiles(config, used, gitPackage) : {}
    const written = used.map(({ environment }) => environment)
    const commented = broken.map(({ environment }) => environment)
    noteLines(output, [
      ...titledListLines(
        'commented out until they render',
        commented.map(({ name }) => name),
      ),
      ...notes,
    ])
    const gaps = existingConfig ? configGaps(rendered, proposal, render) : []
    const configFile = { path: file, content: printConfig(written, commented), gaps }
    for (const starterFile of [configFile, ...files]) writeOrPrint(starterFile, values, output)
    return exitCode.fine
  },
})

/** Returns a function that renders an environment. Environments that differ only in name are rendered once. */
function cachedRenderer(output: Output): Render {
  const inputs = new Map<string, Input>()
  return (environment) => {
    const { name: _name, config, ...declared } = environment
    const key = JSON.stringify([declared, config.settings.exclude])
    output.progress?.(`rendering ${declared.sources.map(pathOfSource).join(', ')}`, true)
    const input = inputs.get(key) ?? loadEnvironment(environment)
    inputs.set(key, input)
    return input
  }
}

/**
 * Proposes a configuration for the directory. An environment whose Ingresses use snippet annotations also gets the
 * controller settings that allow them.
 */
function proposeConfig(directory: string, render: Render): Config {
  const configOf = (environments: ProjectSettings['environments']): Config => ({
    directory,
    root: repositoryRoot(directory),
    settings: { environments, lint: { failOn: 'error' } },
  })
  const entries = environmentsOf(configOf(proposeEnvironments(directory, render))).map((environment) => {
    const { name, sources } = environment
    const hasSnippets = lacksSnippetSettings(tryRendering(environment, render))
    return [name, { sources, ...(hasSnippets && { controller: { config: snippetSettings } }) }] as const
  })
  return configOf(Object.fromEntries(entries))
}

function lacksSnippetSettings({ environment, input }: Rendered): boolean {
  return input !== undefined && needsSnippetSettings(environment, input)
}

/**
 * Describes what the existing kubewire.yaml lacks compared with a new proposal: undeclared sources, and settings that
 * snippets need.
 */
function configGaps(declared: readonly Rendered[], proposal: Config, render: Render): readonly string[] {
  const nameOf = (source: Environment['sources'][number]): string =>
    [pathOfSource(source), ...(source.values ?? [])].join(' with ')
  const sources = new Set(declared.flatMap(({ environment }) => environment.sources.map(nameOf)))
  const undeclared = environmentsOf(proposal)
    .filter((environment) => tryRendering(environment, render).input !== undefined)
    .flatMap((environment) => environment.sources.map(nameOf))
    .filter((name) => !sources.has(name))
  return [
    ...titledListLines('sources that are in no environment', undeclared),
    ...declared
      .filter(lacksSnippetSettings)
      .map(
        ({ environment: { name } }) =>
          `${name} uses snippets, and needs controller: {config: ${JSON.stringify(snippetSettings)}}`,
      ),
  ]
}

/**
 * Writes one file, or prints it with `--dry-run`. With `--ci`, an existing file is kept, and `gaps` says how it is out
 * of date. If `content` is not a string, it maps file names to bytes, and `path` is the directory for the copy of
 * kubewire that the workflow runs.
 */
function writeOrPrint(
  { path, content, gaps }: StarterFile,
  { ci, 'dry-run': isDryRun }: { readonly ci: boolean; readonly 'dry-run': boolean },
  output: Output,
): void {
  if (ci && existsSync(path)) {
    const state = gaps.length > 0 ? `is out of date: ${gaps.join('; ')}` : 'exists'
    noteLines(output, [`kept ${path}, which ${state}`])
    return
  }
  const isText = typeof content === 'string'
  if (isDryRun) {
    if (isText) output.data(ci ? `--- # ${path}\n${content}` : content)
    else noteLines(output, [`would copy kubewire to ${path}`])
    return
  }
  if (isText) writeNewFile(path, content)
  else for (const [name, bytes] of content) writeNewFile(join(path, name), bytes)
  noteLines(output, [`wrote ${path}${ci ? '' : '; review it, then run kubewire lint'}`])
}

function writeNewFile(file: string, content: string | Buffer): void {
  guardWrite(file, () => {
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, content, { flag: 'wx' })
  })
}

/**
 * Renders an environment, and returns it with `lines` to show to the user. If rendering fails with an `InputError`, the
 * result has no `input`, and `lines` gives the error.
 */
function tryRendering(environment: Environment, render: Render): Rendered & { readonly lines: readonly string[] } {
  try {
    // `checkedWhole` throws if the result is incomplete, such as when a chart could not be rendered.
    const input = checkedWhole(environment, render(environment))
    const { objects, skipped = [] } = input
    const unrendered = skipped.filter(({ reason }) => reason !== 'not-manifest').length
    const line = `environment ${environment.name}: ${objects.length} objects${unrendered > 0 ? `; not rendered: ${unrendered}` : ''}`
    return { environment, input, lines: [line, ...adviceOnVariables(environment, input)] }
  } catch (error) {
    if (error instanceof InputError) return { environment, lines: [`needs an edit: ${error.message}`] }
    throw error
  }
}
