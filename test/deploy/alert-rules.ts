// Runs the charts' alerts through promtool. The series and their labels are those that the daemons exported; a case only
// sets their values. All three daemons are scraped under one job, as with Pod annotations, and exactly one alert may fire.

import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { runProgram } from '../harness/process.ts'
import { type AlertCase, type Change, healthyValues, type Outage } from './alert-cases.ts'
import { daemonNames, type RunningName } from './running-daemons.ts'

type Labels = Readonly<Record<string, string>>

interface Series {
  readonly metric: string
  readonly labels: Labels
  readonly values: string
}

export const alertFiles: readonly string[] = daemonNames.map((name) =>
  resolve(import.meta.dirname, `../../deploy/${name}/chart/files/alerts.yaml`),
)
const rulesText = alertFiles.map((file) => readFileSync(file, 'utf8')).join('')
/** Includes the name of each metric that a rule reads. */
export const wordsOfRules: ReadonlySet<string> = new Set(rulesText.match(/\w+/g))

export function alertNames(): string[] {
  return rulesText.match(/(?<=- alert: ).*/g) ?? []
}

/** Resolves to promtool's output. `scrapes` has the text of each daemon's `/metrics`. */
export async function runAlertCases(
  cases: readonly AlertCase[],
  scrapes: ReadonlyMap<RunningName, string>,
  directory: string,
): Promise<string> {
  const healthy = [...scrapes].flatMap(([daemon, text]) => healthySeries(daemon, text))
  const quietChanges = cases.filter(({ quiet }) => typeof quiet !== 'string')
  const quietOutages = cases.filter(({ quiet }) => typeof quiet === 'string')
  const tests = [
    ruleTest('healthy', healthy, []),
    ...cases.map(({ alert, daemon, fires }) => ruleTest(`${alert} fires`, withFault(healthy, daemon, fires), [alert])),
    ...quietOutages.map(({ alert, daemon, quiet }) =>
      ruleTest(`${alert} is quiet`, withFault(healthy, daemon, quiet), []),
    ),
    // These change different series, so one run is enough, and saves half of the time.
    ruleTest(
      'the others are quiet',
      quietChanges.reduce<readonly Series[]>((series, { daemon, quiet }) => withFault(series, daemon, quiet), healthy),
      [],
    ),
  ]
  return runRuleTests(tests, directory)
}

/** Resolves to promtool's output. */
export async function runRuleTests(tests: readonly object[], directory: string, files = alertFiles): Promise<string> {
  const file = join(mkdtempSync(join(directory, 'alerts-')), 'tests.json')
  writeFileSync(file, JSON.stringify({ rule_files: files, evaluation_interval: '3m', tests }))
  const { stdout, stderr } = await runProgram({
    program: 'promtool',
    args: ['test', 'rules', file],
    timeoutMs: 170_000,
  })
  return stdout + stderr
}

/** One series of each metric that a rule names, or one set of buckets. */
function healthySeries(daemon: RunningName, text: string): readonly Series[] {
  const target = { job: 'pods', instance: daemon }
  const series: Series[] = [{ metric: 'up', labels: target, values: '1x90' }]
  const firstOf = new Map<string, string>()
  // Sorted, because a rule may join two metrics, and the IP family that was synced first comes first in each.
  const sorted = text.split('\n').sort().join('\n')
  for (const [, metric = '', inside = ''] of sorted.matchAll(/^(\w+)(?:\{(.*)\})? \S+$/gm)) {
    if (!wordsOfRules.has(metric) || metric === 'up') continue
    const identity = inside.replace(/,?\ble="[^"]*"/, '')
    if (!firstOf.has(metric)) firstOf.set(metric, identity)
    if (firstOf.get(metric) !== identity) continue
    const labels = Object.fromEntries([...inside.matchAll(/(\w+)="([^"]*)"/g)].map(([, name, value]) => [name, value]))
    series.push({ metric, labels: { ...labels, ...target }, values: `${healthyValues[metric] ?? 0}x90` })
  }
  return series
}

function withFault(series: readonly Series[], daemon: RunningName, fault: AlertCase['fires']): readonly Series[] {
  const own = series.filter(({ labels }) => labels['instance'] === daemon)
  const others = series.filter((one) => !own.includes(one))
  return [...others, ...(typeof fault === 'string' ? withOutage(own, fault) : withChanges(own, fault))]
}

function withChanges(series: readonly Series[], changes: readonly Change[]): readonly Series[] {
  const changed = changes.flatMap(({ metric, labels = {}, values }) => {
    const exported = series.filter((one) => one.metric === metric)
    const hasLabels = Object.keys(labels).every((name) => exported[0]?.labels[name] !== undefined)
    if (exported.length === 0 || !hasLabels) throw new Error(`${metric}${JSON.stringify(labels)} is not exported`)
    return exported.map((one) => ({
      metric,
      labels: { ...one.labels, ...labels },
      values: typeof values === 'string' ? values : values(one.labels),
    }))
  })
  return [...series.filter(({ metric }) => !changes.some((change) => change.metric === metric)), ...changed]
}

function withOutage(series: readonly Series[], outage: Outage): readonly Series[] {
  return series.flatMap((one) => {
    const [value] = one.values.split('x')
    const isUp = one.metric === 'up'
    const ended = { ...one, values: `${value}x9 stale` }
    switch (outage) {
      case 'down':
        return isUp ? { ...one, values: '1x9 0x90' } : ended
      case 'gone':
        return ended
      case 'blips':
        return { ...one, values: isUp ? '1x86 0x3' : `${value}x86 stale` }
      default:
        return [ended, { ...one, labels: { ...one.labels, instance: 'next' }, values: `_x12 ${value}x90` }]
    }
  })
}

function ruleTest(name: string, series: readonly Series[], firing: readonly string[]): object {
  const input_series = series.map(({ metric, labels, values }) => {
    const pairs = Object.entries(labels).map(([label, value]) => `${label}="${value}"`)
    return { series: `${metric}{${pairs.join(',')}}`, values }
  })
  const exp_samples = firing.map((alert) => ({ labels: `{alertname="${alert}"}`, value: 1 }))
  const expr = 'count by (alertname) (ALERTS{alertstate="firing"})'
  return { name, interval: '1m', input_series, promql_expr_test: [{ expr, eval_time: '90m', exp_samples }] }
}
