// Formats the trace of a request that was simulated against an nginx configuration: which blocks it passed through,
// what decided each step, and which Kubernetes object caused it.

import type { Explanation, ObjectRef } from '@kubewire/kube-model'
import type { ConfigNode } from '../language/syntax/node.ts'
import type { RequestOutcome, Trace, TraceStep } from './trace.ts'
import { findUndecided, printUndecided, responseStatus } from './undecided.ts'

/**
 * Converts a trace into an `Explanation` with the outcome as its first line, followed by the steps and headers. Its
 * origins are the Ingresses that the matched locations were generated from.
 */
export function explainRequest(trace: Trace): Explanation {
  const origin = [...new Set(trace.location.map((node) => originOf(node.source)).filter((ref) => ref !== undefined))]
  const why = printAssumption(trace)
  return {
    where: 'request',
    what: printOutcome(trace.outcome),
    ...(why === undefined ? {} : { why }),
    ...(origin.length === 0 ? {} : { origin }),
    steps: [
      ...trace.steps.map(explainStep),
      ...(trace.undecided ?? []).map((part) => ({ where: 'unknown', what: printUndecided(part) })),
      ...headerSteps('response header', trace.responseHeaders),
      ...(trace.outcome.kind === 'proxy' ? headerSteps('request header', trace.outcome.headers) : []),
      ...unknownVariableSteps(trace.unknownVariables),
    ],
  }
}

function printAssumption(trace: Trace): string | undefined {
  const includedFiles = trace.steps.flatMap(({ node }) => (node?.name === 'include' ? node.args : []))
  if (includedFiles.length > 0) return `assuming that nothing in ${includedFiles.join(' or ')} applies`
  const undecided = findUndecided(trace, responseStatus)
  return undecided && `unless \`${undecided.directive}\` decides otherwise`
}

function unknownVariableSteps(names: readonly string[]): Explanation[] {
  if (names.length === 0) return []
  const variables = names.map((name) => `$${name}`).join(', ')
  return [{ where: 'unknown', kind: 'detail', what: `only a running nginx knows ${variables}` }]
}

/** Describes an outcome in one line, such as `answers 308 to https://shop.example.org/api`. */
export function printOutcome(outcome: RequestOutcome): string {
  switch (outcome.kind) {
    case 'refused':
      return 'refused: nothing listens, or the TLS handshake is rejected'
    case 'answer':
      return outcome.location === undefined
        ? `answers ${outcome.status}`
        : `answers ${outcome.status} to ${outcome.location}`
    case 'proxy':
      return `goes to ${outcome.upstream} as ${outcome.method} ${outcome.path}${outcome.status ? `, with status ${outcome.status}` : ''}`
    case 'other':
      return outcome.otherwise === undefined
        ? `is answered by ${outcome.by}`
        : `is answered by ${outcome.by}, by ${outcome.otherwise} where it finds no file`
  }
}

function explainStep({ phase, node, what, why }: TraceStep): Explanation {
  const ref = node === undefined ? undefined : originOf(node.source)
  const line = node === undefined ? undefined : lineOf(node.source)
  return {
    where: line === undefined ? phase : `${phase} (line ${line})`,
    what,
    ...(why === undefined ? {} : { why }),
    ...(ref === undefined ? {} : { origin: [ref] }),
  }
}

function headerSteps(where: string, headers: { readonly [name: string]: string }): Explanation[] {
  return Object.entries(headers)
    .filter(([, value]) => value !== '')
    .map(([name, value]) => ({ where, what: `${name}: ${value}`, kind: 'detail' }))
}

function originOf(node: ConfigNode): ObjectRef | undefined {
  return 'origin' in node ? node.origin?.object : undefined
}

function lineOf(node: ConfigNode): number | undefined {
  return 'position' in node ? node.position?.line : undefined
}
