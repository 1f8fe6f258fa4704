// Converts input that could not be read, or that an API server would reject, into lint findings. Without them, a
// machine-readable report would look clean even though a file was not checked.

import type { Problem } from '@kubewire/kube-model'
import type { RuleFinding } from './rule-finding.ts'

/** Every finding needs a rule name, but no lint rule produces these. This table gives a name for each problem code. */
const ruleNames: { readonly [code: string]: string } = {
  CLI_DUPLICATE_KEY: 'duplicate-key',
  CLI_DUPLICATE_OBJECT: 'duplicate-object',
  CLI_INVALID_VALUE: 'object-refused',
  CLI_NOT_RENDERED: 'unreadable-input',
  CLI_OBJECT_SHAPE: 'unreadable-input',
  CLI_REFUSED: 'object-refused',
  CLI_UNKNOWN_FIELD: 'unknown-field',
  CLI_UNRESOLVED_VARIABLE: 'unreadable-input',
}

/**
 * Reports whether a problem from reading the input belongs in a lint report. This holds for the codes in `ruleNames`,
 * and for all `MODEL_*` codes, such as `MODEL_FIELD_TYPE` for a field of the wrong type. Notes about inferred addresses
 * and endpoints (`CLI_ASSUMED_*`) are left out.
 */
export function isReportedByLint({ code }: Problem): boolean {
  return code.startsWith('MODEL_') || code in ruleNames
}

/**
 * Converts the problems that `isReportedByLint` accepts to findings. A problem's `fallback` is text that says what
 * happens as a result.
 */
export function inputProblemFindings(problems: readonly Problem[]): readonly RuleFinding[] {
  return problems.filter(isReportedByLint).map(({ code, severity, object, path, message, fallback, position }) => ({
    rule: ruleNames[code] ?? 'unreadable-input',
    // By default, a warning would fail the run.
    severity: code === 'CLI_INVALID_VALUE' ? 'note' : severity,
    object,
    path,
    message: `${message}; ${fallback}`,
    ...(position === undefined ? {} : { position }),
  }))
}

/**
 * Returns an error finding for a file or directory that cannot be read at all. There is no Kubernetes object to name,
 * so the finding names the command-line option `-f` instead.
 */
export function unreadablePathFinding(message: string): RuleFinding {
  return { rule: 'unreadable-input', severity: 'error', object: { kind: 'File', name: '-f' }, path: '', message }
}
