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
  configFileName,
  type Environment,
  environmentsOf,
  isDirectory,
  loadEnvironment,
  type ProjectSettings,
  pathOfSource,
  proposeEnvironments,
  type RepositoryConfig,
  readConfigAt,
  repositoryRoot,
  requireRenderedEnvironment,
} from '@kubewire/manifests/internal'
import { type CliCommand, defineCommand, type Invocation } from '../command.ts'
import { type ExitCode, exitCode, InputError, UsageError } from '../exit-code.ts'
import { type Output, writeStderrLines } from '../output/output.ts'
import { guardWrite } from '../output/write-file.ts'
import {
  adviceOnDiffCoverage,
  adviceOnVariables,
  allowSnippetsConfigMapData,
  needsSnippetsAllowed,
} from '../starter/advice.ts'
import { planCiFiles, type StarterFile } from '../starter/ci-files.ts'
import type { RenderedEnvironment } from '../starter/plan-tests.ts'
import { printStarterConfig } from '../starter/print-config.ts'
import { parseInstallSource } from '../starter/workflow.ts'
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
type RenderEnvironment = (environment: Environment) => Input

/** What the three modes of the command work with. `explicitFlags` has the names of the flags that the user set. */
interface InitContext extends Omit<Invocation<typeof flags>, 'args'> {
  readonly directory: string
  /** The path of kubewire.yaml, which may not exist yet. */
  readonly configPath: string
  readonly render: RenderEnvironment
}

export const command: CliCommand = defineCommand({
  usage: '[DIRECTORY] [flags]',
  takesArguments: true,
  flags,
  run: async ({ values, explicitFlags, args: [directory = '.', ...more], output }) => {
    if (more.length > 0 || !isDirectory(directory)) throw new UsageError('expected one directory')
    if (explicitFlags.has('install-from') && !values.ci) throw new UsageError('--install-from needs --ci')
    if (explicitFlags.has('allow-downloads') && !explicitFlags.has('accept'))
      throw new UsageError('--allow-downloads needs --accept')
    const gitPackage = explicitFlags.has('install-from') ? parseInstallSource(values['install-from']) : undefined
    const configPath = join(directory, configFileName)
    const context = { values, explicitFlags, output, directory, configPath, render: createCachedRenderer(output) }
    if (explicitFlags.has('accept')) return runAccept(context)
    if (values.ci) await initCi(context, gitPackage)
    else initConfig(context)
    return exitCode.ok
  },
})

/** `kubewire init`: writes a new kubewire.yaml, or prints it with `--dry-run`. */
function initConfig(context: InitContext): void {
  const { values, output, directory, configPath, render } = context
  rejectExistingConfig(context)
  const rendered = renderWithAdvice(proposeConfig(directory, render), context)
  // The second argument lists the environments to comment out. Only `--ci` does that.
  const text = printStarterConfig(
    rendered.map(({ environment }) => environment),
    [],
  )
  if (values['dry-run']) output.writeStdout(text)
  else {
    writeNewFile(configPath, text)
    writeStderrLines(output, [`wrote ${configPath}; review it, then run kubewire lint`])
  }
}

/**
 * `kubewire init --ci`: writes kubewire.yaml and the CI files. An existing kubewire.yaml is used instead of the
 * proposal.
 *
 * @param gitPackage - the git repository from which the workflow builds kubewire, if `--install-from` is given
 */
async function initCi(context: InitContext, gitPackage: Parameters<typeof planCiFiles>[2]): Promise<void> {
  const { output, directory, configPath, render } = context
  const existingConfig = readConfigAt(directory)
  // The file may exist without being a configuration, because a Kubernetes manifest can be called kubewire.yaml too.
  if (existingConfig === undefined) rejectExistingConfig(context)
  const proposal = proposeConfig(directory, render)
  const config = existingConfig ?? proposal
  const rendered = renderWithAdvice(config, context)
  // A proposed environment that does not render would fail every run of the workflow, so it is written commented out.
  const isCommentedOut = ({ input }: RenderedEnvironment): boolean =>
    existingConfig === undefined && input === undefined
  const commentedOut = rendered.filter(isCommentedOut).map(({ environment }) => environment)
  const active = rendered.filter((result) => !isCommentedOut(result))
  if (active.length === 0)
    throw new InputError('no environment renders; run kubewire init without --ci, and edit its file')
  const { files, notes } = await planCiFiles(config, active, gitPackage)
  const commentedOutNames = commentedOut.map(({ name }) => name)
  writeStderrLines(output, [...titledListLines('commented out until they render', commentedOutNames), ...notes])
  const outdatedNotes = existingConfig ? describeConfigGaps(rendered, proposal, render) : []
  const content = printStarterConfig(
    active.map(({ environment }) => environment),
    commentedOut,
  )
  for (const file of [{ path: configPath, content, outdatedNotes }, ...files]) writeCiFile(file, context)
}

/** `kubewire init --accept TARGET_BRANCH`: records the findings of `kubewire diff` as intended. */
function runAccept({ values, explicitFlags, output, directory, configPath, render }: InitContext): Promise<ExitCode> {
  const config = readConfigAt(directory)
  if (values.ci || values.accept === '') throw new UsageError('expected --accept TARGET_BRANCH, without --ci')
  if (config === undefined) throw new UsageError(`--accept needs ${configPath}; run kubewire init --ci first`)
  const rendered = environmentsOf(config).map((environment) => tryRendering(environment, render))
  // Despite its type, the value of this flag is `undefined` unless the user gave it, so convert it to a boolean.
  const allowsDownloads = explicitFlags.has('allow-downloads') && values['allow-downloads']
  return acceptChanges(config, rendered, { ...values, 'allow-downloads': allowsDownloads }, output)
}

function rejectExistingConfig({ values, configPath }: InitContext): void {
  if (existsSync(configPath) && !values['dry-run'])
    throw new UsageError(`${configPath} already exists; --dry-run prints a new proposal`)
}

/** Renders every environment, and prints the outcome of each, followed by advice on what needs the user's attention. */
function renderWithAdvice(
  config: RepositoryConfig,
  { output, directory, render }: InitContext,
): readonly RenderedEnvironment[] {
  const rendered = environmentsOf(config).map((environment) => tryRendering(environment, render))
  if (rendered.length === 0) throw new InputError(`found no chart, kustomization or manifest in ${directory}`)
  const inputs = rendered.flatMap(({ input }) => input ?? [])
  writeStderrLines(output, [...rendered.flatMap(({ lines }) => lines), ...adviceOnDiffCoverage(config, inputs)])
  return rendered
}

/** Returns a function that renders an environment. Environments that differ only in name are rendered once. */
function createCachedRenderer(output: Output): RenderEnvironment {
  const inputs = new Map<string, Input>()
  return (environment) => {
    const { name: _name, config, ...declared } = environment
    const key = JSON.stringify([declared, config.settings.exclude])
    output.showProgress?.(`rendering ${declared.sources.map(pathOfSource).join(', ')}`, true)
    const input = inputs.get(key) ?? loadEnvironment(environment)
    inputs.set(key, input)
    return input
  }
}

/**
 * Proposes a configuration for the directory. An environment whose Ingresses use snippet annotations also gets the
 * controller settings that allow them.
 */
function proposeConfig(directory: string, render: RenderEnvironment): RepositoryConfig {
  const configOf = (environments: ProjectSettings['environments']): RepositoryConfig => ({
    directory,
    root: repositoryRoot(directory),
    settings: { environments, lint: { failOn: 'error' } },
  })
  const entries = environmentsOf(configOf(proposeEnvironments(directory, render))).map((environment) => {
    const { name, sources } = environment
    const needsSettings = lacksSnippetSettings(tryRendering(environment, render))
    return [name, { sources, ...(needsSettings && { controller: { config: allowSnippetsConfigMapData } }) }] as const
  })
  return configOf(Object.fromEntries(entries))
}

function lacksSnippetSettings({ environment, input }: RenderedEnvironment): boolean {
  return input !== undefined && needsSnippetsAllowed(environment, input)
}

/**
 * Describes what the existing kubewire.yaml lacks compared with a new proposal: undeclared sources, and settings that
 * snippets need.
 */
function describeConfigGaps(
  declaredEnvironments: readonly RenderedEnvironment[],
  proposal: RepositoryConfig,
  render: RenderEnvironment,
): readonly string[] {
  const nameOf = (source: Environment['sources'][number]): string =>
    [pathOfSource(source), ...(source.values ?? [])].join(' with ')
  const sources = new Set(declaredEnvironments.flatMap(({ environment }) => environment.sources.map(nameOf)))
  const undeclared = environmentsOf(proposal)
    .filter((environment) => tryRendering(environment, render).input !== undefined)
    .flatMap((environment) => environment.sources.map(nameOf))
    .filter((name) => !sources.has(name))
  return [
    ...titledListLines('sources that are in no environment', undeclared),
    ...declaredEnvironments
      .filter(lacksSnippetSettings)
      .map(
        ({ environment: { name } }) =>
          `${name} uses snippets, and needs controller: {config: ${JSON.stringify(allowSnippetsConfigMapData)}}`,
      ),
  ]
}

/**
 * Writes one file of `--ci`, or prints it with `--dry-run`. An existing file is kept, and `gaps` says how it is out of
 * date. If `content` is not a string, it maps file names to bytes, and `path` is the directory for the copy of kubewire
 * that the workflow runs.
 */
function writeCiFile({ path, content, outdatedNotes }: StarterFile, { values, output }: InitContext): void {
  if (existsSync(path)) {
    const state = outdatedNotes.length > 0 ? `is out of date: ${outdatedNotes.join('; ')}` : 'exists'
    writeStderrLines(output, [`kept ${path}, which ${state}`])
    return
  }
  const isText = typeof content === 'string'
  if (values['dry-run']) {
    if (isText) output.writeStdout(`--- # ${path}\n${content}`)
    else writeStderrLines(output, [`would copy kubewire to ${path}`])
    return
  }
  if (isText) writeNewFile(path, content)
  else for (const [name, bytes] of content) writeNewFile(join(path, name), bytes)
  writeStderrLines(output, [`wrote ${path}`])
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
function tryRendering(
  environment: Environment,
  render: RenderEnvironment,
): RenderedEnvironment & { readonly lines: readonly string[] } {
  try {
    // `requireRenderedEnvironment` throws if the result is incomplete, such as when a chart could not be rendered.
    const input = requireRenderedEnvironment(environment, render(environment))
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
