// Formats lint findings as SARIF 2.1.0, which code hosts display next to the changed lines.

import { printRef } from '@kubewire/kube-model'
import { printJson } from '../report/escape.ts'
import { lintRules } from './registry.ts'
import type { RuleFinding } from './rule-finding.ts'

/** Returns a log with one run, which lists every rule and has one result for each finding. `version` is Kubewire's. */
export function printSarif(findings: readonly RuleFinding[], version?: string): string {
  const rules = lintRules.map(({ id, severity, summary, docs }) => ({
    id,
    shortDescription: { text: summary },
    fullDescription: { text: docs },
    defaultConfiguration: { level: severity },
  }))
  const driver = { name: 'kubewire', version, rules }
  const log = {
    $schema: 'https://json.schemastore.org/sarif-2.1.0.json',
    version: '2.1.0',
    runs: [{ tool: { driver }, results: withinLimit(findings).map(resultOf) }],
  }
  return printJson(log)
}

/** Source: "SARIF support for code scanning" of GitHub, which rejects a run with more results. */
const maxResults = 25_000

/** Keeps the most severe findings that are not suppressed. The first result counts the others. */
function withinLimit(findings: readonly RuleFinding[]): readonly RuleFinding[] {
  if (findings.length <= maxResults) return findings
  const rankOf = ({ severity, suppression }: RuleFinding): number =>
    suppression ? 3 : ['error', 'warning', 'note'].indexOf(severity)
  const kept = findings.toSorted((a, b) => rankOf(a) - rankOf(b)).slice(0, maxResults - 1)
  const message = `findings omitted for GitHub's limit: ${findings.length - kept.length}; -o json prints everything`
  return [
    { rule: 'omitted-findings', severity: 'error', object: { kind: 'File', name: '-o' }, path: '', message },
    ...kept,
  ]
}

function resultOf({ rule, severity, object, path, message, position, suppression }: RuleFinding): object {
  const name = `${printRef(object)}${path === '' ? '' : ` ${path}`}`
  const ruleIndex = lintRules.findIndex(({ id }) => id === rule)
  // GitHub rejects the whole log if one result lacks a file, so a placeholder stands for a cluster or a missing path.
  const { file, line } = position ?? { file: 'unknown-file', line: 1 }
  const physicalLocation = {
    // `encodeURI` leaves `#`, `?` and `:`, which would be read as URI syntax instead of part of the file name.
    artifactLocation: { uri: encodeURI(file).replaceAll(/[#?:]/g, encodeURIComponent) },
    region: { startLine: line },
  }
  return {
    ruleId: rule,
    ...(ruleIndex < 0 ? {} : { ruleIndex }),
    level: severity,
    // Inserts a space, because SARIF would render `[text](target)` as a link (SARIF 2.1.0, 3.11.6).
    message: { text: `${name}: ${message}`.replaceAll('](', '] (') },
    locations: [
      {
        physicalLocation,
        logicalLocations: [{ fullyQualifiedName: name }],
      },
    ],
    ...(suppression === undefined ? {} : { suppressions: [{ kind: 'inSource', justification: suppression.reason }] }),
  }
}
