// `kubewire lint` checks manifests or a cluster for networking misconfigurations. With a kubewire.yaml, it checks every
// environment (a named set of manifests) in that file, unless `--env` selects one.
//
// A "finding" is a violation of a lint rule. A "problem" is a defect of the input itself, such as invalid YAML or an
// unknown field. The baseline is a file of known findings, which do not fail the run.

import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'
import { type FindingsFormat, type LintResult, lint, printFindings, type RuleFinding } from '@kubewire/analysis'
import {
  inputProblemFindings,
  isAccessPolicy,
  isFailingProblem,
  isFindingsFormat,
  isUnreadableInput,
  lintRules,
  printJson,
  unreadablePathFinding,
} from '@kubewire/analysis/internal'
import { type Environment, type RepositoryConfig, repositoryRoot, severities } from '@kubewire/manifests/internal'
import { type CliCommand, defineCommand, type Invocation } from '../command.ts'
import { type ExitCode, exitCode, InputError, UsageError } from '../exit-code.ts'
import { matchBaseline, updateBaseline } from '../input/baseline.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { selectEnvironments, withEnvironmentFlags } from '../input/environment-values.ts'
import { ingressFlags, ingressOptionsOf } from '../input/ingress-flags.ts'
import { inputFlags, readInput } from '../input/read-input.ts'
import { type Output, writeStderrLines } from '../output/output.ts'
import { reportProblems } from '../output/report-problems.ts'
import { version } from '../version.ts'

const flags = {
  ...inputFlags,
  ...clusterFlags,
  ...ingressFlags,
  complete: {
    kind: 'bool',
    default: false,
    help: 'the files are the whole cluster: a missing Pod, Service or Secret is reported as a finding',
  },
  skip: { kind: 'list', default: [], help: 'rules to skip' },
  only: { kind: 'list', default: [], help: 'run only these rules' },
  'fail-on': {
    kind: 'string',
    default: 'warning',
    help: 'the lowest severity that gives exit code 1: error, warning or note',
  },
  baseline: { kind: 'string', default: '', help: 'file of known findings, which do not fail' },
  'update-baseline': { kind: 'bool', default: false, help: "write today's findings to that file" },
  list: { kind: 'bool', default: false, help: 'list the rules instead' },
  output: { kind: 'string', default: 'text', help: 'text, json, sarif, github or junit', shorthand: 'o' },
} as const

export const command: CliCommand = defineCommand({
  usage: '[-f FILE] [flags]',
  handlesEnvFlag: true,
  flags,
  run: async ({ values, explicitFlags, output }) => {
    if (values.list) {
      output.writeStdout(listRules(values.output))
      return exitCode.ok
    }
    const format = values.output
    if (!isFindingsFormat(format)) throw new UsageError('expected -o text, json, sarif, github or junit')
    try {
      return await runLint({ values, explicitFlags, output }, format)
    } catch (error) {
      // The caller prints the error to standard error. Add it to the report too, because CI tools read only the report.
      if (error instanceof InputError && format !== 'text')
        output.writeStdout(printFindings([unreadablePathFinding(error.message)], format, version))
      throw error
    }
  },
})

type LintInvocation = Omit<Invocation<typeof flags>, 'args'>

async function runLint(
  { values: flagValues, explicitFlags, output }: LintInvocation,
  format: FindingsFormat,
): Promise<ExitCode> {
  const environments = selectEnvironments(flagValues, { takesAll: true })
  const values = withLintSettings(flagValues, explicitFlags, environments[0]?.config)
  const failingSeverities = severitiesAtLeast(values['fail-on'])
  const isFiltered = Boolean(values.namespace || values.selector)
  if (values['update-baseline'] && (values.baseline === '' || isFiltered))
    throw new UsageError(
      '--update-baseline needs --baseline FILE or lint.baseline in kubewire.yaml, and neither -n nor -l',
    )
  const run = await lintEnvironments(environments, { values, explicitFlags, output })
  const { results, renderErrors } = run
  const allFindings = results.flatMap((result) => result.findings)
  const problems = results.flatMap((result) => result.problems)
  const isRelevant = ({ suppression, severity }: RuleFinding): boolean => {
    const isSuppressedByAnnotation = suppression !== undefined
    const isIgnoredNote = severity === 'note' && !failingSeverities.includes('note')
    return !isSuppressedByAnnotation && !isIgnoredNote
  }
  // Only these findings are matched with the baseline or can fail the run.
  const relevantFindings = allFindings.filter(isRelevant)
  const isAllRead = renderErrors.size === 0 && !problems.some(isUnreadableInput)
  // The entries of an unreadable file would be dropped, because its findings are missing.
  const keepsBaseline = values['update-baseline'] && !isAllRead
  if (keepsBaseline) writeStderrLines(output, [`${values.baseline} is not updated, since some input cannot be read`])
  const baselined = keepsBaseline
    ? new Set()
    : applyBaseline(values, relevantFindings, new Set(renderErrors.keys()), output)
  // The report shows a finding of the baseline as suppressed, with no expiry date (`until`).
  const reportedFindings = allFindings.map((finding) =>
    baselined.has(finding)
      ? { ...finding, suppression: { until: '', reason: `listed in ${values.baseline}` } }
      : finding,
  )
  printReport(run, reportedFindings, format, output)
  const code = reportProblems(output, problems)
  writeStderrLines(output, summaryLines(run))
  if (renderErrors.size > 0) return exitCode.unreadable
  const hasFailingFinding = relevantFindings.some(
    (finding) => !baselined.has(finding) && failingSeverities.includes(finding.severity),
  )
  // `isFailingProblem` is true for an error, and for an unknown field, for which kubectl would reject the object.
  const fails = problems.some(isFailingProblem) || hasFailingFinding
  return code === exitCode.ok && fails ? exitCode.findings : code
}

/** Writes the findings to standard output. */
function printReport(
  { results, renderErrors }: LintRun,
  findings: readonly RuleFinding[],
  format: FindingsFormat,
  output: Output,
): void {
  // Machine-readable reports also list unreadable input as findings. With text output, standard error shows it.
  const inputErrorFindings = [
    ...inputProblemFindings(results.flatMap((result) => result.problems)),
    ...[...renderErrors.values()].map((message) => unreadablePathFinding(message)),
  ]
  const all = [...(format === 'text' ? [] : inputErrorFindings), ...findings]
  const isForGitHub = format === 'github' || format === 'sarif'
  output.writeStdout(printFindings(isForGitHub ? all.map(withPathFromRoot) : all, format, version))
}

/** GitHub resolves the file of an annotation or alert from the repository's root, whatever the step's working directory. */
function withPathFromRoot(finding: RuleFinding): RuleFinding {
  const { position } = finding
  if (position === undefined || !existsSync(position.file)) return finding
  const file = relative(repositoryRoot('.'), position.file)
  return file.startsWith('../') ? finding : { ...finding, position: { ...position, file } }
}

/** Returns the closing lines for standard error: what annotations suppressed, and what was not checked. */
function summaryLines({ results, renderErrors }: LintRun): readonly string[] {
  const findings = results.flatMap((result) => result.findings)
  const suppressedCount = findings.filter(({ suppression }) => suppression !== undefined).length
  return [
    ...(suppressedCount === 0 ? [] : [`findings suppressed by annotations: ${suppressedCount}`]),
    ...results.flatMap((result) => result.notes),
    ...[...renderErrors.values()].map((message) => `not checked: ${message}`),
  ]
}

/**
 * Applies the `lint` settings of kubewire.yaml. `--fail-on` and `--baseline` override them. The rules that the file
 * skips are added to `--skip`, except those named by `--only`.
 */
function withLintSettings(
  values: LintInvocation['values'],
  explicitFlags: ReadonlySet<string>,
  config: RepositoryConfig | undefined,
): LintInvocation['values'] {
  const { failOn, baseline, skip = [] } = config?.settings.lint ?? {}
  return {
    ...values,
    ...(failOn && !explicitFlags.has('fail-on') && { 'fail-on': failOn }),
    ...(config && baseline && !explicitFlags.has('baseline') && { baseline: join(config.directory, baseline) }),
    skip: [...values.skip, ...skip.filter((rule) => !values.only.includes(rule))],
  }
}

/** Returns the severity of `--fail-on` and all that are more severe. */
function severitiesAtLeast(failOn: string): readonly string[] {
  const mostSevereFirst: readonly string[] = severities
  const index = mostSevereFirst.indexOf(failOn)
  if (index < 0) throw new UsageError('expected --fail-on error, warning or note')
  return mostSevereFirst.slice(0, index + 1)
}

interface LintRun {
  readonly results: readonly LintResult[]
  /** The error message of each environment whose manifests could not be read or rendered, by environment name. */
  readonly renderErrors: ReadonlyMap<string | undefined, string>
}

/**
 * Lints each environment, or the input that the flags name if there is none. With several environments, one that fails
 * to render does not stop the others from being checked.
 */
async function lintEnvironments(
  environments: readonly Environment[],
  { values, explicitFlags, output }: LintInvocation,
): Promise<LintRun> {
  const results: LintResult[] = []
  const renderErrors = new Map<string | undefined, string>()
  for (const environment of environments.length > 0 ? environments : [undefined]) {
    try {
      const environmentValues = withEnvironmentFlags(values, explicitFlags, environment)
      results.push(await lintEnvironment({ values: environmentValues, explicitFlags, output }, environment?.name))
    } catch (error) {
      if (!(error instanceof InputError) || environments.length < 2) throw error
      renderErrors.set(environment?.name, error.message)
    }
  }
  return { results, renderErrors }
}

async function lintEnvironment(
  { values, explicitFlags, output }: LintInvocation,
  environment: string | undefined,
): Promise<LintResult> {
  // `isAccessPolicy` matches vendor policies that restrict access. Passing it keeps their kinds from being reported as
  // ignored.
  const result = lint(await readInput(values, output, isAccessPolicy), {
    only: values.only,
    skip: values.skip,
    isComplete: values.complete,
    ingress: ingressOptionsOf(values, explicitFlags),
    today: new Date().toISOString().slice(0, 10),
    onRule: (id) => output.showProgress?.(`checking ${id}`),
  })
  if (environment === undefined) return result
  const withEnvironmentPrefix = (text: string): string => `in ${environment}: ${text}`
  return {
    ...result,
    findings: result.findings.map((finding) => ({
      ...finding,
      environment,
      message: withEnvironmentPrefix(finding.message),
    })),
    problems: result.problems.map((problem) => ({ ...problem, message: withEnvironmentPrefix(problem.message) })),
    notes: result.notes.map(withEnvironmentPrefix),
  }
}

/** Returns the findings that the baseline file lists, after rewriting the file if `--update-baseline` is given. */
function applyBaseline(
  values: LintInvocation['values'],
  findings: readonly RuleFinding[],
  unreadEnvironments: ReadonlySet<string | undefined>,
  output: Output,
): ReadonlySet<RuleFinding> {
  const { baseline, env, only, skip } = values
  if (baseline === '') return new Set()
  // Whether this run checked the rule and the environment of a baseline entry. Only such an entry is stale if no
  // finding matches it.
  const wasChecked = ({ rule, environment }: Pick<RuleFinding, 'rule' | 'environment'>): boolean =>
    (env === '' || env === environment) &&
    !unreadEnvironments.has(environment) &&
    !skip.includes(rule) &&
    (only.length === 0 || only.includes(rule))
  if (values['update-baseline']) updateBaseline(baseline, findings, wasChecked)
  const { baselined, staleEntryCount } = matchBaseline(baseline, findings, wasChecked)
  writeStderrLines(output, [
    `known findings in ${baseline}: ${baselined.size}${staleEntryCount > 0 ? `; ${staleEntryCount} more are gone, and --update-baseline removes them` : ''}`,
  ])
  return baselined
}

function listRules(format: string): string {
  if (format === 'json') return printJson(lintRules.map(({ check: _, ...rule }) => rule))
  const width = Math.max(...lintRules.map(({ id }) => id.length)) + 3
  return lintRules.map(({ id, severity, summary }) => `${id.padEnd(width)}${severity.padEnd(10)}${summary}\n`).join('')
}
