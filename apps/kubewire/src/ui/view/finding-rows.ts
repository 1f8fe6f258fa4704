// Converts findings and problems into one sorted list of rows for the web UI. A finding comes from a rule of `kubewire
// lint`. A problem is an error or warning from reading an object, or from configuring DNS, proxy or ingress with it.

import type { RuleFinding } from '@kubewire/analysis'
import { type ObjectRef, type Position, type Problem, printRef } from '@kubewire/kube-model'

/** The severities, the most severe first. */
export const severities = ['error', 'warning', 'note'] as const

/** A finding or problem, as it is displayed. */
export interface FindingRow {
  readonly severity: (typeof severities)[number]
  readonly message: string
  /** For a problem, its consequence, such as `the default of 60 s is used`. Empty for a finding. */
  readonly consequence: string
  readonly object: ObjectRef
  /** The field within the object, such as `spec.ports[0].nodePort`. */
  readonly fieldPath: string
  /** The lint rule's ID, or the problem code. */
  readonly code: string
  /** `file:line[:column]`, or empty if it is not known. */
  readonly fileLocation: string
  /** For a suppressed finding, a text such as `until 2026-12-31: reason`. */
  readonly suppression: string | undefined
}

/** Returns the rows sorted by severity, with suppressed findings last. The sort is stable. */
export function buildFindingRows(
  findings: readonly RuleFinding[],
  problems: readonly Problem[],
): readonly FindingRow[] {
  const rows = [...findings.map(rowOfFinding), ...problems.map(rowOfProblem)]
  const rank = ({ severity, suppression }: FindingRow): number =>
    severities.indexOf(severity) + (suppression === undefined ? 0 : severities.length)
  return rows.sort((a, b) => rank(a) - rank(b))
}

/** Groups the rows by their object, keyed by `Kind namespace/name`. */
export function rowsByObject(rows: readonly FindingRow[]): ReadonlyMap<string, readonly FindingRow[]> {
  return Map.groupBy(rows, (row) => printRef(row.object))
}

function rowOfFinding({
  severity,
  message,
  object,
  path: fieldPath,
  rule,
  position,
  suppression,
}: RuleFinding): FindingRow {
  return {
    severity,
    message,
    consequence: '',
    object,
    fieldPath,
    code: rule,
    fileLocation: printPosition(position),
    suppression: suppression === undefined ? undefined : `until ${suppression.until}: ${suppression.reason}`,
  }
}

function rowOfProblem({ severity, message, fallback, object, path: fieldPath, code, position }: Problem): FindingRow {
  return {
    severity,
    message,
    consequence: fallback,
    object,
    fieldPath,
    code,
    fileLocation: printPosition(position),
    suppression: undefined,
  }
}

function printPosition(position: Position | undefined): string {
  if (position === undefined) return ''
  const { file, line, column } = position
  return `${file}:${line}${column === undefined ? '' : `:${column}`}`
}
