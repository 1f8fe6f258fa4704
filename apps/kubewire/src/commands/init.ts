// `kubewire init` proposes a kubewire.yaml from the charts, kustomizations and manifests of a repository. `--ci` also
// writes scenario files and a GitHub workflow, and `--accept` records intended changes.
//
// kubewire.yaml lists environments, such as staging and production. Each has sources: the charts, kustomizations and
// manifests that are deployed together. Scenario files are the assertions that `kubewire test` checks.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { titledListLines } from '@kubewire/analysis/internal'
import {
  configFileName,
  type Environment,
  environmentsOf,
  isDirectory,
  type RepositoryConfig,
  readConfigAt,
  repositoryRoot,
} from '@kubewire/manifests/internal'
import { type CliCommand, defineCommand, type Invocation } from '../command.ts'
import { type ExitCode, exitCode, InputError, UsageError } from '../exit-code.ts'
import { writeStderrLines } from '../output/output.ts'
import { guardWrite } from '../output/write-file.ts'
import { adviceOnDiffCoverage, adviceOnDownloads } from '../starter/advice.ts'
import { planCiFiles, type StarterFile } from '../starter/ci-files.ts'
import { type DownloadPlan, downloadsForTests, planDownloads } from '../starter/plan-downloads.ts'
import type { RenderedEnvironment } from '../starter/plan-tests.ts'
import { printStarterConfig } from '../starter/print-config.ts'
import {
  createCachedRenderer,
  describeConfigGaps,
  describeEnvironmentsToJoin,
  proposeConfig,
  type RenderEnvironment,
  tryRendering,
} from '../starter/propose-config.ts'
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
    help: 'with --ci: download remote charts and bases, now and in the workflow; with --accept: for diff, which otherwise follows the workflow',
  },
  'dry-run': { kind: 'bool', default: false, help: 'print the files instead of writing them' },
} as const

/** What the three modes of the command work with. */
interface InitContext extends Omit<Invocation<typeof flags>, 'args'> {
  readonly directory: string
  /** The path of kubewire.yaml, which may not exist yet. */
  readonly configPath: string
  /** Renders without downloads. */
  readonly render: RenderEnvironment
  readonly renderWithDownloads: RenderEnvironment
}

export const command: CliCommand = defineCommand({
  usage: '[DIRECTORY] [flags]',
  takesArguments: true,
  flags,
  run: async ({ values, explicitFlags, args: [directory = '.', ...more], output }) => {
    if (more.length > 0 || !isDirectory(directory)) throw new UsageError('expected one directory')
    if (explicitFlags.has('install-from') && !values.ci) throw new UsageError('--install-from needs --ci')
    if (explicitFlags.has('allow-downloads') && !values.ci && !explicitFlags.has('accept'))
      throw new UsageError('--allow-downloads needs --ci or --accept')
    const gitPackage = explicitFlags.has('install-from') ? parseInstallSource(values['install-from']) : undefined
    const configPath = join(directory, configFileName)
    const renderers = {
      render: createCachedRenderer(output, false),
      renderWithDownloads: createCachedRenderer(output, true),
    }
    const context = { values, explicitFlags, output, directory, configPath, ...renderers }
    if (explicitFlags.has('accept')) return runAccept(context)
    if (values.ci) await initCi(context, gitPackage)
    else initConfig(context)
    return exitCode.ok
  },
})

/** `kubewire init`: writes a new kubewire.yaml, or prints it with `--dry-run`. */
function initConfig(context: InitContext): void {
  const { values, output, directory, configPath, render } = context
  const proposal = proposeConfig(directory, render)
  writeStderrLines(output, describeEnvironmentsToJoin(declaredEnvironments(directory), proposal))
  rejectExistingConfig(context)
  const rendered = renderWithAdvice(proposal, render, context)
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
async function initCi(context: InitContext, gitPackage: string | undefined): Promise<void> {
  const { output, directory, configPath, render, renderWithDownloads } = context
  const existingConfig = readConfigAt(directory)
  // The file may exist without being a configuration, because a Kubernetes manifest can be called kubewire.yaml too.
  if (existingConfig === undefined) rejectExistingConfig(context)
  const downloads = downloadsOf(context)
  const renderTested = downloadsForTests(downloads) ? renderWithDownloads : render
  const proposal = proposeConfig(directory, render, existingConfig ? render : renderTested)
  const config = existingConfig ?? proposal
  const rendered = renderWithAdvice(config, renderTested, context)
  // A proposed environment that does not render would fail every run of the workflow, so it is written commented out.
  const isCommentedOut = ({ input, needsDownloads }: RenderedEnvironment): boolean =>
    existingConfig === undefined && input === undefined && !(needsDownloads && downloads.diff)
  const commentedOut = rendered.filter(isCommentedOut).map(({ environment }) => environment)
  const active = rendered.filter((result) => !isCommentedOut(result))
  if (active.length === 0)
    throw new InputError('no environment renders; run kubewire init without --ci, and edit its file')
  const renderOffline = (): readonly RenderedEnvironment[] =>
    active.map(({ environment }) => tryRendering(environment, render))
  const { files, notes } = await planCiFiles(config, active, renderOffline, gitPackage, downloads)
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
function runAccept(context: InitContext): Promise<ExitCode> {
  const { values, output, directory, configPath, render, renderWithDownloads } = context
  const config = readConfigAt(directory)
  if (values.ci || values.accept === '') throw new UsageError('expected --accept TARGET_BRANCH, without --ci')
  if (config === undefined) throw new UsageError(`--accept needs ${configPath}; run kubewire init --ci first`)
  const downloads = downloadsOf(context)
  const renderTested = downloadsForTests(downloads) ? renderWithDownloads : render
  const rendered = environmentsOf(config).map((environment) => tryRendering(environment, renderTested))
  return acceptChanges(config, rendered, values, downloads, output)
}

function downloadsOf({ values, explicitFlags, directory }: InitContext): DownloadPlan {
  const flag = explicitFlags.has('allow-downloads') ? values['allow-downloads'] : undefined
  return planDownloads({ root: repositoryRoot(directory) }, flag, values.ci)
}

/** An invalid kubewire.yaml declares none, so that `--dry-run` can still print a new one. */
function declaredEnvironments(directory: string): readonly Environment[] {
  try {
    const config = readConfigAt(directory)
    return config ? environmentsOf(config) : []
  } catch (error) {
    if (error instanceof InputError) return []
    throw error
  }
}

function rejectExistingConfig({ values, configPath }: InitContext): void {
  if (existsSync(configPath) && !values['dry-run'])
    throw new UsageError(`${configPath} already exists; --dry-run prints a new proposal`)
}

/** Renders every environment, and prints the outcome of each, followed by advice on what needs the user's attention. */
function renderWithAdvice(
  config: RepositoryConfig,
  render: RenderEnvironment,
  context: InitContext,
): readonly RenderedEnvironment[] {
  const { output, directory } = context
  const rendered = environmentsOf(config).map((environment) => tryRendering(environment, render))
  if (rendered.length === 0) throw new InputError(`found no chart, kustomization or manifest in ${directory}`)
  const downloads = downloadsOf(context)
  const inputs = rendered.flatMap(({ input }) => input ?? [])
  writeStderrLines(output, [
    ...rendered.flatMap(({ lines, needsDownloads }) => (needsDownloads && downloads.diff ? [] : lines)),
    ...adviceOnDiffCoverage(config, inputs),
    ...adviceOnDownloads(inputs, downloads),
  ])
  return rendered
}

/**
 * Writes one file of `--ci`, or prints it with `--dry-run`. An existing file is kept, and `outdatedNotes` say how it is
 * out of date. If `content` is not a string, it maps file names to bytes, and `path` is the directory for the copy of
 * kubewire that the workflow runs.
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
