// Records and looks up the undecided parts of a result.

import { plainLine } from '../language/syntax/plain.ts'
import type { SourceNode } from './source-tree.ts'
import type { UndecidedPart } from './trace.ts'
import { expandVariables, type RequestState, withCertainty } from './variables.ts'

export type ResultPart = Pick<UndecidedPart, 'part' | 'header'>

export const wholeOutcome: ResultPart = { part: 'outcome' }
export const responseStatus: ResultPart = { part: 'status' }
export const responseHeaderPart = (name: string): ResultPart => ({
  part: 'response header',
  header: name.toLowerCase(),
})
export const requestHeaderPart = (name: string): ResultPart => ({ part: 'request header', header: name.toLowerCase() })

/** Records that a directive leaves these parts undecided, if it belongs to a snippet. */
export function markUndecided(
  state: RequestState,
  node: SourceNode,
  parts: readonly Omit<UndecidedPart, 'directive'>[],
): void {
  if (!node.isSnippet) return
  const directive = node.name.endsWith('_by_lua') ? node.name : plainLine(node)
  for (const part of parts) state.uncertainty?.parts.push({ ...part, directive })
}

/** Expands a directive's argument. If its value is uncertain, `part` becomes undecided. */
export function expandFor(part: ResultPart, node: SourceNode, text: string, state: RequestState): string {
  const { value, uncertainBy } = withCertainty(node, state, () => expandVariables(text, state))
  if (uncertainBy !== undefined) markUndecided(state, uncertainBy, [part])
  return value
}

/** Returns the first entry that leaves a part of the result undecided. */
export function findUndecided(
  { undecided = [] }: { readonly undecided?: readonly UndecidedPart[] },
  { part, header = '' }: ResultPart = wholeOutcome,
): UndecidedPart | undefined {
  return undecided.find(
    (one) => one.part === 'outcome' || (one.part === part && matchesHeader(one.header ?? '', header)),
  )
}

/** Matches a lower-case name against a pattern of headers-more, which may end in `*`. */
export function matchesHeader(pattern: string, name: string): boolean {
  return pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern
}

export function printUndecided({ part, header, directive }: UndecidedPart): string {
  const subject = header === '*' ? `any ${part}` : ['the', part, header ?? []].flat().join(' ')
  return `the snippet directive \`${directive}\` cannot be simulated, and may change ${subject}`
}
