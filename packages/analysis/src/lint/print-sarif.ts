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
    runs: [{ tool: { driver }, results: findings.map(resultOf) }],
  }
  return printJson(log)
}

function resultOf({ rule, severity, object, path, message, position, suppression }: RuleFinding): object {
  const name = `${printRef(object)}${path === '' ? '' : ` ${path}`}`
  const ruleIndex = lintRules.findIndex(({ id }) => id === rule)
  const physicalLocation =
    position === undefined || position.file === 'standard input'
      ? undefined
      : {
          // `encodeURI` leaves `#`, `?` and `:`, which would be read as URI syntax instead of part of the file name.
          artifactLocation: { uri: encodeURI(position.file).replaceAll(/[#?:]/g, encodeURIComponent) },
          region: { startLine: position.line },
        }
  return {
    ruleId: rule,
    ...(ruleIndex < 0 ? {} : { ruleIndex }),
    level: severity,
    // Inserts a space, because SARIF would render `[text](target)` as a link (SARIF 2.1.0, 3.11.6).
    message: { text: `${name}: ${message}`.replaceAll('](', '] (') },
    locations: [
      {
        ...(physicalLocation === undefined ? {} : { physicalLocation }),
        logicalLocations: [{ fullyQualifiedName: name }],
      },
    ],
    ...(suppression === undefined ? {} : { suppressions: [{ kind: 'inSource', justification: suppression.reason }] }),
  }
}
