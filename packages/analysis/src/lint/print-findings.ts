// Formats lint findings as text, JSON, SARIF, JUnit XML, or workflow commands that GitHub shows as annotations on a
// pull request.

import { escapeLine, printRef } from '@kubewire/kube-model'
import { printJson } from '../report/escape.ts'
import { printJunit } from './print-junit.ts'
import { printSarif } from './print-sarif.ts'
import type { RuleFinding } from './rule-finding.ts'

/** An output format of `printFindings` and `kubewire lint -o`. */
export type FindingsFormat = 'text' | 'json' | 'sarif' | 'github' | 'junit'

const printers: {
  readonly [format in FindingsFormat]: (findings: readonly RuleFinding[], version?: string) => string
} = {
  text: (findings) => findings.filter(isUnsuppressed).map(textLine).join(''),
  json: (findings) => printJson(findings),
  sarif: printSarif,
  github: (findings) => findings.filter(isUnsuppressed).map(githubLine).join(''),
  junit: printJunit,
}

export function isFindingsFormat(value: string): value is FindingsFormat {
  return Object.hasOwn(printers, value)
}

/**
 * Formats findings. The `json` and `sarif` formats mark suppressed findings, and the others omit them. `version` is the
 * tool version to record in SARIF output.
 */
export function printFindings(findings: readonly RuleFinding[], format: FindingsFormat, version?: string): string {
  return printers[format](findings, version)
}

function isUnsuppressed({ suppression }: RuleFinding): boolean {
  return suppression === undefined
}

function textLine({ severity, object, path, message, rule, position }: RuleFinding): string {
  const location = position === undefined ? '' : `${position.file}:${position.line}: `
  const line = `${location}${severity}: ${printRef(object)}${path === '' ? '' : ` ${path}`}: ${message} (${rule})`
  return `${escapeLine(line)}\n`
}

// Formats a GitHub Actions workflow command. Its syntax requires escaping `%`, CR and LF in the message, and also `:`
// and `,` in a property.
function githubLine({ severity, object, path, message, rule, position }: RuleFinding): string {
  const text = `${printRef(object)}${path === '' ? '' : ` ${path}`}: ${message}`
  const escaped = text.replaceAll('%', '%25').replaceAll('\r', '%0D').replaceAll('\n', '%0A')
  const file = position?.file.replaceAll('%', '%25').replaceAll(':', '%3A').replaceAll(',', '%2C')
  const location = file === undefined ? '' : `file=${file},line=${position?.line},`
  return `::${severity === 'note' ? 'notice' : severity} ${escapeLine(location)}title=${rule}::${escapeLine(escaped)}\n`
}
