// `kubewire init`: a first kubewire.yaml, from what the repository holds.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Input } from '@kubewire/analysis'
import { listed, networkingKindsIn } from '@kubewire/analysis/internal'
import { groupBy } from '@kubewire/kube-model'
import {
  type Config,
  checkedWhole,
  configAt,
  configName,
  type Environment,
  environmentsOf,
  indexFiles,
  isDirectory,
  loadEnvironment,
  pathOfSource,
  proposeEnvironments,
  repositoryRoot,
  type UnreadFile,
} from '@kubewire/manifests/internal'
import { stringify } from 'yaml'
import { starterFiles } from '../cases/starter.ts'
import { type Command, defineCommand } from '../command.ts'
import { exitCode, InputError, UsageError } from '../exit-code.ts'
import { noteLines } from '../output/output.ts'

const flags = {
  ci: {
    kind: 'bool',
    default: false,
    help: 'also write rule tests of what holds today, and a GitHub workflow; existing files stay',
  },
  'dry-run': { kind: 'bool', default: false, help: 'print the file instead of writing it' },
} as const

const settings = `
diff:
  failOn: [exposed, lostProtections, cut, opened, notCompared]
  # In a chart or object that cannot be evaluated, a change of these values does not fail.
  harmlessValues:
    - image
    - image.tag
    - image.digest
    - imageTag
    - images[*].newTag
    - images[*].digest
    - appVersion
    - replicas
    - replicaCount
    - minReplicas
    - maxReplicas
    - resources.limits.*
    - resources.requests.*
    - '*Probe.*Seconds'
    - '*Probe.*Threshold'
    - terminationGracePeriodSeconds
    - revisionHistoryLimit
    - priorityClassName
    - tolerations*
    - topologySpreadConstraints*
    - affinity.*Affinity.*
    - imagePullPolicy
    - image.pullPolicy
    - imageName
    - instances
    - nodeSets[*].count
    - enablePDB
    - storage.size
    - persistence.size
    - storageClass
    - storageClassName
    - autoscaling.*
    - podDisruptionBudget.*
    - rollingUpdate.*
    - logLevel
    - retention
    - retentionSize
    - serviceMonitor.interval
    - prometheusSpec.*Selector*
    - values.defaultRules.*
    # A new version of a chart or remote base that is not rendered may change its networking, so it fails. To trust new versions:
    # - chart.version
    # - helmCharts[*].version
    # - base.version
    - sops.*
    # A Secret that SOPS has encrypted may hold a login or a chart's values, so a change fails. To trust its content:
    # - stringData.*

lint:
  failOn: error
`

const choiceOfVersions =
  'some charts are remote, or bases of kustomizations, so diff fails on each new version of one. Either give diff --allow-downloads, which compares what the versions render, or enable the lines about versions under harmlessValues, such as chart.version, which trust them'

/** The command. */
export const command: Command = defineCommand({
  usage: '[DIRECTORY] [flags]',
  takesWords: true,
  flags,
  run: async ({ values, args: [directory = '.', ...more], output }) => {
    if (more.length > 0 || !isDirectory(directory)) throw new UsageError('expected one directory')
    const file = join(directory, configName)
    const kept = values.ci ? configAt(directory) : undefined
    if (existsSync(file) && !values['dry-run'] && kept === undefined)
      throw new UsageError(`${file} already exists; --dry-run prints a new proposal`)
    const inputs = new Map<string, Input>()
    const render = (environment: Environment): Input => {
      const { name: _name, config: _config, ...declared } = environment
      const key = JSON.stringify(declared)
      output.progress?.(`rendering ${declared.sources.map(pathOfSource).join(', ')}`, true)
      const input = inputs.get(key) ?? loadEnvironment(environment)
      inputs.set(key, input)
      return input
    }
    const config: Config = kept ?? {
      directory,
      root: repositoryRoot(directory),
      settings: { environments: proposeEnvironments(directory, render), lint: { failOn: 'error' } },
    }
    const all = environmentsOf(config).map((one) => tryRendering(one, render))
    if (all.length === 0) throw new InputError(`found no chart, kustomization or manifest in ${directory}`)
    noteLines(output, [
      ...all.map(({ line }) => line),
      ...adviceOn(
        config,
        all.flatMap(({ input }) => input ?? []),
      ),
    ])
    // An environment that does not render would fail every run of the workflow.
    const broken = values.ci && kept === undefined ? all.filter(({ input }) => input === undefined) : []
    const used = all.filter((one) => !broken.includes(one))
    if (used.length === 0)
      throw new InputError('no environment renders; run kubewire init without --ci, and edit its file')
    const { files = [], notes = [] } = values.ci ? await starterFiles(config, used) : {}
    noteLines(output, [
      ...listed(
        'commented out until they render',
        broken.map(({ environment }) => environment.name),
      ),
      ...notes,
    ])
    const text = `# What this repository deploys. Delete what it does not, and join the sources that share a cluster.\nenvironments:\n${printEnvironments(used, '  ')}${printEnvironments(broken, '  # ')}${settings}`
    for (const [path, content] of new Map([[file, text], ...files])) {
      if (values.ci && existsSync(path)) noteLines(output, [`kept ${path}, which exists`])
      else if (values['dry-run']) output.data(values.ci ? `--- # ${path}\n${content}` : content)
      else {
        writeNewFile(path, content)
        noteLines(output, [`wrote ${path}${values.ci ? '' : '; review it, then run kubewire lint'}`])
      }
    }
    return exitCode.fine
  },
})

interface Rendered {
  readonly environment: Environment
  readonly line: string
  readonly input?: Input
}

function printEnvironments(all: readonly Rendered[], prefix: string): string {
  const texts = all.map(({ environment: { name, sources } }) => stringify({ [name]: { sources } }, { lineWidth: 0 }))
  return texts.join('').replaceAll(/^(?=.)/gm, prefix)
}

/** What `diff` will not be able to compare, and what to do about it. */
function adviceOn(config: Config, inputs: readonly Input[]): readonly string[] {
  const hasRemoteCharts = inputs
    .flatMap(({ skipped = [] }) => skipped.flatMap(({ values = {} }) => Object.keys(values)))
    .some((path) => /\b(?:chart|chart\.spec|base)\.version$/.test(path))
  const unread = indexFiles(config)
    .unread(
      inputs.flatMap(({ readPaths = [] }) => readPaths),
      () => true,
    )
    .filter(
      ({ id, text, isValues }) => /kustomization\.ya?ml$/.test(id) || networkingKindsIn(text).length > 0 || isValues(),
    )
  const reasonOf = ({ id, isValues }: UnreadFile): string => {
    if (/(?:^|\/)(?:\.(?!helm|k8s)[^/]+|testdata|fixtures|vendor)\//.test(id))
      return 'their directory is hidden, vendored or for tests'
    return isValues() ? 'no single chart renders with these values' : 'nothing that renders includes them'
  }
  return [
    ...[...groupBy(unread, reasonOf)].flatMap(([reason, files]) =>
      listed(
        `in no environment, since ${reason}`,
        files.map(({ id }) => id),
      ),
    ),
    ...choiceOfTemplates(inputs.flatMap(({ templates = [] }) => templates)),
    ...(hasRemoteCharts ? [choiceOfVersions] : []),
  ]
}

type Template = NonNullable<Input['templates']>[number]

function choiceOfTemplates(templates: readonly Template[]): readonly string[] {
  const rendered = new Set(templates.filter(({ hasOutput }) => hasOutput).map(({ id }) => id))
  const off = templates.filter(({ id, text }) => !rendered.has(id) && networkingKindsIn(text).length > 0)
  if (off.length === 0) return []
  const names = [...new Set(off.map(({ id }) => id))].join(', ')
  return [
    `diff fails on each change of these templates, since nothing renders them: ${names}. Either add values that turn them on, or list them under exclude if you do not deploy them`,
  ]
}

function writeNewFile(file: string, text: string): void {
  try {
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, text, { flag: 'wx' })
  } catch (cause) {
    throw new InputError(`cannot write ${file}: ${(cause as NodeJS.ErrnoException).code}`, { cause })
  }
}

function tryRendering(environment: Environment, render: (environment: Environment) => Input): Rendered {
  try {
    const input = checkedWhole(environment, render(environment))
    const { objects, skipped = [] } = input
    const unrendered = skipped.filter(({ reason }) => reason !== 'not-manifest').length
    return {
      line: `environment ${environment.name}: ${objects.length} objects${unrendered > 0 ? `; not rendered: ${unrendered}` : ''}`,
      environment,
      input,
    }
  } catch (error) {
    if (error instanceof InputError)
      return { environment, line: `environment ${environment.name} needs an edit: ${error.message}` }
    throw error
  }
}
