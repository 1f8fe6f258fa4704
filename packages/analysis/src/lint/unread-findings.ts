// Converts input that could not be read, or that an API server would reject, into lint findings. Without them, a
// machine-readable report would look clean even though a file was not checked.

import type { Problem } from '@kubewire/kube-model'
import type { RuleFinding } from './rule-finding.ts'

/** For each problem code, the name that is reported in place of a rule name. */
const ruleNames: { readonly [code: string]: string } = {
  CLI_DUPLICATE_KEY: 'duplicate-key',
  CLI_DUPLICATE_OBJECT: 'duplicate-object',
  CLI_NOT_RENDERED: 'unreadable-input',
  CLI_OBJECT_SHAPE: 'unreadable-input',
  CLI_REFUSED: 'object-refused',
  CLI_UNKNOWN_FIELD: 'unknown-field',
}

/**
 * Reports whether a problem says that input was unreadable, rejected or duplicated, and so belongs in a lint report.
 * Notes about inferred addresses and endpoints (`CLI_ASSUMED_*`) do not.
 */
export function isReportedByLint({ code }: Problem): boolean {
  return code.startsWith('MODEL_') || code in ruleNames
}

/** Returns a finding for each document, object or field that was unreadable, rejected or duplicated. */
export function unreadFindings(problems: readonly Problem[]): readonly RuleFinding[] {
  return problems.filter(isReportedByLint).map(({ code, severity, object, path, message, fallback, position }) => ({
    rule: ruleNames[code] ?? 'unreadable-input',
    severity,
    object,
    path,
    message: `${message}; ${fallback}`,
    ...(position === undefined ? {} : { position }),
  }))
}

/** Returns an error finding for a file or directory that cannot be read at all. */
export function unreadPath(message: string): RuleFinding {
  return { rule: 'unreadable-input', severity: 'error', object: { kind: 'File', name: '-f' }, path: '', message }
}
