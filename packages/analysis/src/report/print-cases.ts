// Formats the results of `kubewire test` as TAP version 14, JUnit XML or JSON. A scenario file contains probes, each of
// which is one check with an expected result.

import { escapeLine } from '@kubewire/kube-model'
import type { ProbeResult } from '@kubewire/kube-model/cases'
import { printJson } from './escape.ts'
import { printJunitXml } from './junit.ts'

/** The results of one scenario file. A file that could not be read has one failed probe. */
export interface ScenarioFileResult {
  readonly path: string
  /** The scenario's description. */
  readonly about?: string
  readonly probes: readonly ProbeResult[]
  readonly durationMs: number
}

/** An output format of `kubewire test -o`. */
export type ScenarioReportFormat = 'tap' | 'junit' | 'json'

const printers: { readonly [format in ScenarioReportFormat]: (results: readonly ScenarioFileResult[]) => string } = {
  tap: printTap,
  junit: printJunit,
  json: (results) => printJson({ files: results, total: countProbes(results) }),
}

export function isScenarioReportFormat(value: string): value is ScenarioReportFormat {
  return Object.hasOwn(printers, value)
}

/** Formats the results of all files as one document. */
export function printScenarioResults(results: readonly ScenarioFileResult[], format: ScenarioReportFormat): string {
  return printers[format](results)
}

/** Counts the passed, failed and skipped probes of all files. */
export function countProbes(results: readonly ScenarioFileResult[]): {
  readonly [outcome in ProbeResult['outcome']]: number
} {
  const sums = { passed: 0, failed: 0, skipped: 0 }
  for (const { probes } of results) for (const { outcome } of probes) sums[outcome] += 1
  return sums
}

function printTap(results: readonly ScenarioFileResult[]): string {
  const lines: string[] = []
  let count = 0
  for (const { path, about, probes } of results) {
    lines.push(`# ${path}${about === undefined ? '' : `: ${oneLine(about)}`}`)
    for (const { probe, outcome, detail = '' } of probes) {
      count += 1
      // `probe` is the probe's name. In TAP, an unescaped `#` would start a directive such as `# SKIP`.
      const name = `${count} - ${path}: ${probe}`.replaceAll('#', '\\#')
      if (outcome === 'passed') lines.push(`ok ${name}`)
      else if (outcome === 'skipped') lines.push(`ok ${name} # SKIP ${oneLine(detail)}`)
      else
        lines.push(
          `not ok ${name}`,
          '  ---',
          '  message: |',
          ...detail
            .trimEnd()
            .split('\n')
            .map((line) => `    ${line}`),
          '  ...',
        )
    }
  }
  const { passed, failed, skipped } = countProbes(results)
  const summary = `# ${passed} passed, ${failed} failed, ${skipped} skipped`
  return ['TAP version 14', `1..${count}`, ...lines.map(escapeLine), summary, ''].join('\n')
}

function oneLine(text: string): string {
  return text.trim().replaceAll(/\s+/g, ' ')
}

function printJunit(results: readonly ScenarioFileResult[]): string {
  const suites = results.map(({ path, probes, durationMs }) => ({
    name: path,
    durationMs,
    cases: probes.map(({ probe, outcome, detail = '' }) => ({ classname: path, name: probe, outcome, detail })),
  }))
  return printJunitXml('kubewire test', suites)
}
