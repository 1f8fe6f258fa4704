// Formats lint findings as JUnit XML, with one test case for each rule.

import { escapeLine, printRef } from '@kubewire/kube-model'
import { type JunitCase, printJunitXml } from '../report/junit.ts'
import { lintRules } from './registry.ts'
import type { RuleFinding } from './rule-finding.ts'

/**
 * Returns a document with one suite. A rule fails if it has an unsuppressed error or warning, is skipped if it has
 * findings and all are suppressed, and passes otherwise.
 */
export function printJunit(findings: readonly RuleFinding[]): string {
  const ids = new Set([...lintRules.map(({ id }) => id), ...findings.map(({ rule }) => rule)])
  const cases = [...ids].map((id) =>
    caseOf(
      id,
      findings.filter(({ rule }) => rule === id),
    ),
  )
  return printJunitXml('kubewire lint', [{ name: 'kubewire lint', cases }])
}

function caseOf(name: string, findings: readonly RuleFinding[]): JunitCase {
  const unsuppressed = findings.filter(({ suppression }) => suppression === undefined)
  const isSuppressed = unsuppressed.length === 0 && findings.length > 0
  let outcome: JunitCase['outcome'] = 'passed'
  if (unsuppressed.some(({ severity }) => severity !== 'note')) outcome = 'failed'
  else if (isSuppressed) outcome = 'skipped'
  return { classname: 'kubewire.lint', name, outcome, detail: unsuppressed.map(lineOf).join('\n') }
}

function lineOf({ object, path, message, position }: RuleFinding): string {
  const location = position === undefined ? '' : `${position.file}:${position.line}: `
  return escapeLine(`${location}${printRef(object)}${path === '' ? '' : ` ${path}`}: ${message}`)
}
