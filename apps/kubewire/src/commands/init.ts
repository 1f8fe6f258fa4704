// `kubewire init`: a first kubewire.yaml, from what the repository holds.
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Input } from '@kubewire/analysis'
import { networkingKindsIn } from '@kubewire/analysis/internal'
import {
  configName,
  type Environment,
  environmentsOf,
  isDirectory,
  loadWholeEnvironment,
  proposeEnvironments,
  repositoryRoot,
} from '@kubewire/manifests/internal'
import { stringify } from 'yaml'
import { type Command, defineCommand } from '../command.ts'
import { exitCode, InputError, UsageError } from '../exit-code.ts'
import { noteLines } from '../output/output.ts'

const flags = { 'dry-run': { kind: 'bool', default: false, help: 'print the file instead of writing it' } } as const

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
    if (existsSync(file) && !values['dry-run'])
      throw new UsageError(`${file} already exists; --dry-run prints a new proposal`)
    const environments = proposeEnvironments(directory)
    if (Object.keys(environments).length === 0)
      throw new InputError(`found no chart, kustomization or manifest in ${directory}`)
    const text = `# What this repository deploys. Delete what it does not, and join the sources that share a cluster.\n${stringify({ environments }, { lineWidth: 0 })}${settings}`
    if (values['dry-run']) output.data(text)
    else writeNewFile(file, text)
    let hasRemoteCharts = false
    const templates: Template[] = []
    for (const one of environmentsOf({ directory, root: repositoryRoot(directory), settings: { environments } })) {
      const { line, skipped = [], templates: own = [] } = tryRendering(one)
      templates.push(...own)
      noteLines(output, [line])
      hasRemoteCharts ||= skipped.some((part) =>
        Object.keys(part.values ?? {}).some((path) => /\b(?:chart|chart\.spec|base)\.version$/.test(path)),
      )
    }
    noteLines(output, choiceOfTemplates(templates))
    if (hasRemoteCharts) noteLines(output, [choiceOfVersions])
    if (!values['dry-run']) noteLines(output, [`wrote ${file}; review it, then run kubewire lint`])
    return exitCode.fine
  },
})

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
    writeFileSync(file, text, { flag: 'wx' })
  } catch (cause) {
    throw new InputError(`cannot write ${file}: ${(cause as NodeJS.ErrnoException).code}`, { cause })
  }
}

function tryRendering(environment: Environment): { readonly line: string } & Pick<Input, 'skipped' | 'templates'> {
  try {
    const { objects, skipped = [], templates = [] } = loadWholeEnvironment(environment)
    const unrendered = skipped.filter(({ reason }) => reason !== 'not-manifest').length
    return {
      line: `environment ${environment.name}: ${objects.length} objects${unrendered > 0 ? `; not rendered: ${unrendered}` : ''}`,
      skipped,
      templates,
    }
  } catch (error) {
    if (error instanceof InputError) return { line: `environment ${environment.name} needs an edit: ${error.message}` }
    throw error
  }
}
