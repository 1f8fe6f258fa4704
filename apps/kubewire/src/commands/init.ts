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
import { type CliCommand, defineCommand, type Invocation } from '../command.ts'
import { type ExitCode, exitCode, InputError, UsageError } from '../exit-code.ts'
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

/** What the three modes of the command work with. `given` has the names of the flags that the user set. */
interface InitContext extends Omit<Invocation<typeof flags>, 'args'> {
  readonly directory: string
  /** The path of kubewire.yaml, which may not exist yet. */
  readonly configPath: string
  readonly render: Render
}

export const command: CliCommand = defineCommand({
  usage: '[DIRECTORY] [flags]',
  takesArguments: true,
  flags,
  run: async ({ values, given, args: [directory = '.', ...more], output }) => {
    if (more.length > 0 || !isDirectory(directory)) throw new UsageError('expected one directory')
    if (given.has('install-from') && !values.ci) throw new UsageError('--install-from needs --ci')
    if (given.has('allow-downloads') && !given.has('accept')) throw new UsageError('--allow-downloads needs --accept')
    const gitPackage = given.has('install-from') ? gitPackageOf(values['install-from']) : undefined
    const configPath = join(directory, configName)
    const context = { values, given, output, directory, configPath, render: cachedRenderer(output) }
    if (given.has('accept')) return runAccept(context)
    if (values.ci) await initCi(context, gitPackage)
    else initConfig(context)
    return exitCode.fine
  },
})

/** `kubewire init`: writes a new kubewire.yaml, or prints it with `--dry-run`. */
function initConfig(context: InitContext): void {
  const { values, output, directory, configPath, render } = context
  rejectExistingConfig(context)
  const rendered = renderWithAdvice(proposeConfig(directory, render), context)
  // The second argument lists the environments to comment out. Only `--ci` does that.
  const text = printConfig(
    rendered.map(({ environment }) => environment),
    [],
  )
  if (values['dry-run']) output.data(text)
  else {
    writeNewFile(configPath, text)
    noteLines(output, [`wrote ${configPath}; review it, then run kubewire lint`])
  }
}

/**
 * `kubewire init --ci`: writes kubewire.yaml and the CI files. An existing kubewire.yaml is used instead of the
 * proposal.
 *
 * @param gitPackage - the git repository from which the workflow builds kubewire, if `--install-from` is given
 */
async function initCi(context: InitContext, gitPackage: Parameters<typeof ciFiles>[2]): Promise<void> {
  const { output, directory, configPath, render } = context
  const existingConfig = configAt(directory)
  // The file may exist without being a configuration, because a Kubernetes manifest can be called kubewire.yaml too.
  if (existingConfig === undefined) rejectExistingConfig(context)
  const proposal = proposeConfig(directory, render)
  const config = existingConfig ?? proposal
  const rendered = renderWithAdvice(config, context)
  // A proposed environment that does not render would fail every run of the workflow, so it is written commented out.
  const isCommentedOut = ({ input }: Rendered): boolean => existingConfig === undefined && input === undefined
  const commentedOut = rendered.filter(isCommentedOut).map(({ environment }) => environment)
  const active = rendered.filter((result) => !isCommentedOut(result))
  if (active.length === 0)
    throw new InputError('no environment renders; run kubewire init without --ci, and edit its file')
  const { files, notes } = await ciFiles(config, active, gitPackage)
  const commentedOutNames = commentedOut.map(({ name }) => name)
  noteLines(output, [...titledListLines('commented out until they render', commentedOutNames), ...notes])
  const gaps = existingConfig ? configGaps(rendered, proposal, render) : []
  const content = printConfig(
    active.map(({ environment }) => environment),
    commentedOut,
  )
  for (const file of [{ path: configPath, content, gaps }, ...files]) writeCiFile(file, context)
}

/** `kubewire init --accept TARGET_BRANCH`: records the findings of `kubewire diff` as intended. */
function runAccept({ values, given, output, directory, configPath, render }: InitContext): Promise<ExitCode> {
  const config = configAt(directory)
  if (values.ci || values.accept === '') throw new UsageError('expected --accept TARGET_BRANCH, without --ci')
  if (config === undefined) throw new UsageError(`--accept needs ${configPath}; run kubewire init --ci first`)
  const rendered = environmentsOf(config).map((environment) => tryRendering(environment, render))
  // Despite its type, the value of this flag is `undefined` unless the user gave it, so convert it to a boolean.
  const allowsDownloads = given.has('allow-downloads') && values['allow-downloads']
  return acceptChanges(config, rendered, { ...values, 'allow-downloads': allowsDownloads }, output)
}

function rejectExistingConfig({ values, configPath }: InitContext): void {
  if (existsSync(configPath) && !values['dry-run'])
    throw new UsageError(`${configPath} already exists; --dry-run prints a new proposal`)
}

/** Renders every environment, and prints the outcome of each, followed by advice on what needs the user's attention. */
function renderWithAdvice(config: Config, { output, directory, render }: InitContext): readonly Rendered[] {
  const rendered = environmentsOf(config).map((environment) => tryRendering(environment, render))
  if (rendered.length === 0) throw new InputError(`found no chart, kustomization or manifest in ${directory}`)
  const inputs = rendered.flatMap(({ input }) => input ?? [])
  noteLines(output, [...rendered.flatMap(({ lines }) => lines), ...adviceOn(config, inputs)])
  return rendered
}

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
    const needsSettings = lacksSnippetSettings(tryRendering(environment, render))
    return [name, { sources, ...(needsSettings && { controller: { config: snippetSettings } }) }] as const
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
 * Writes one file of `--ci`, or prints it with `--dry-run`. An existing file is kept, and `gaps` says how it is out of
 * date. If `content` is not a string, it maps file names to bytes, and `path` is the directory for the copy of kubewire
 * that the workflow runs.
 */
function writeCiFile({ path, content, gaps }: StarterFile, { values, output }: InitContext): void {
  if (existsSync(path)) {
    const state = gaps.length > 0 ? `is out of date: ${gaps.join('; ')}` : 'exists'
    noteLines(output, [`kept ${path}, which ${state}`])
    return
  }
  const isText = typeof content === 'string'
  if (values['dry-run']) {
    if (isText) output.data(`--- # ${path}\n${content}`)
    else noteLines(output, [`would copy kubewire to ${path}`])
    return
  }
  if (isText) writeNewFile(path, content)
  else for (const [name, bytes] of content) writeNewFile(join(path, name), bytes)
  noteLines(output, [`wrote ${path}`])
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
    // A file that is not a manifest had nothing to render, so it is not counted.
    const unrendered = skipped.filter(({ reason }) => reason !== 'not-manifest').length
    const line = `environment ${environment.name}: ${objects.length} objects${unrendered > 0 ? `; not rendered: ${unrendered}` : ''}`
    return { environment, input, lines: [line, ...adviceOnVariables(environment, input)] }
  } catch (error) {
    if (error instanceof InputError) return { environment, lines: [`needs an edit: ${error.message}`] }
    throw error
  }
}
