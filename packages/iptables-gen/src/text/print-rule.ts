// Prints one iptables rule, either as kube-proxy writes it or as iptables-save prints it. The two forms put the
// "header" matches (`-s`, `-d`, `-i`, `-o` and `-p`) in different positions, and only this file decides where they go.
// All other matches are "modules", which are loaded with `-m`. In `Rule.matches`, the header matches come first.
//
//   kube-proxy:     -m comment --comment "x" -m tcp -p tcp -d 10.96.0.1 --dport 80 -j CHAIN
//   iptables-save:  -d 10.96.0.1/32 -p tcp -m comment --comment x -m tcp --dport 80 -j CHAIN

import type { IpFamily } from '@kubewire/kube-model'
import type { MatchDefinition, PrintStyle } from '../match/define.ts'
import { type Match, matchDefinition } from '../match/registry.ts'
import type { Rule } from '../ruleset/rule.ts'
import { type Target, targetDefinition } from '../target/registry.ts'

const restoreStyles = { 4: { form: 'restore', family: 4 }, 6: { form: 'restore', family: 6 } } as const
const saveStyles = { 4: { form: 'save', family: 4 }, 6: { form: 'save', family: 6 } } as const

/**
 * Prints a rule without `-A CHAIN`, with the arguments in the order in which kube-proxy passes them to
 * iptables-restore.
 */
export function printRestoreRule(rule: Rule, family: IpFamily): string {
  return printRestoreArguments(rule, family).slice(1)
}

/**
 * Like `printRestoreRule`, but with a space before every argument, so that the result can be appended to `-A CHAIN`.
 *
 * The header matches are printed next to one module, the "anchor", to reproduce kube-proxy's order:
 * - With a port match, that is the anchor: `-m tcp -p tcp -d ADDRESS --dport PORT -s ADDRESS`.
 * - Otherwise, they follow the last comment or addrtype module.
 * - Without any of these modules, they come first.
 */
export function printRestoreArguments({ matches, target }: Rule, family: IpFamily): string {
  const style = restoreStyles[family]
  let protocol = ''
  let destination = ''
  let sourceAndInterfaces = ''
  // Print the header matches, in three groups. Afterwards, `headerCount` is also the index of the first module.
  let headerCount = 0
  for (; headerCount < matches.length; headerCount++) {
    const match = matches[headerCount] as Match
    const definition = matchDefinition(match)
    if (definition.syntax !== 'header') break
    const args = ` ${definition.print(match, style)}`
    if (match.kind === 'protocol') protocol += args
    else if (match.kind === 'destination') destination += args
    else sourceAndInterfaces += args
  }
  const anchorIndex = headerCount === 0 ? undefined : findAnchorIndex(matches, headerCount)
  let text = anchorIndex === undefined ? protocol + destination + sourceAndInterfaces : ''
  for (let i = headerCount; i < matches.length; i++) {
    const match = matches[i] as Match
    const definition = matchDefinition(match)
    const module = moduleName(match, definition)
    const args = definition.print(match, style)
    const options = args === '' ? '' : ` ${args}`
    if (module !== '') text += ` -m ${module}`
    if (i !== anchorIndex) text += options
    else if (match.kind === 'ports') text += protocol + destination + options + sourceAndInterfaces
    else text += options + protocol + destination + sourceAndInterfaces
  }
  return target === undefined ? text : text + printTarget(target, style)
}

/** Prints a rule without `-A CHAIN`, as iptables-save 1.8.9 does. */
export function printSaveRule(rule: Rule, family: IpFamily): string {
  const style = saveStyles[family]
  const { matches } = rule
  const headerCount = countHeaderMatches(matches)
  let text = ''
  for (const kind of saveHeaderOrder)
    for (let i = 0; i < headerCount; i++) {
      const match = matches[i] as Match
      if (match.kind === kind) text = joinArguments(text, printMatch(match, style))
    }
  for (let i = headerCount; i < matches.length; i++) text = joinArguments(text, printMatch(matches[i] as Match, style))
  return rule.target === undefined ? text : joinArguments(text, printTarget(rule.target, style).slice(1))
}

const saveHeaderOrder = ['source', 'destination', 'in-interface', 'out-interface', 'protocol']

function joinArguments(text: string, args: string): string {
  if (args === '') return text
  return text === '' ? args : `${text} ${args}`
}

/** Counts the header matches at the start of a rule. */
function countHeaderMatches(matches: readonly Match[]): number {
  let length = 0
  while (length < matches.length && matchDefinition(matches[length] as Match).syntax === 'header') length += 1
  return length
}

/**
 * Returns the index of the module next to which the header matches are printed: the first port match, or else the
 * last comment or addrtype match, if there is one.
 */
function findAnchorIndex(matches: readonly Match[], headerCount: number): number | undefined {
  let anchorIndex: number | undefined
  for (let i = headerCount; i < matches.length; i++) {
    const kind = matches[i]?.kind
    if (kind === 'ports') return i
    if (kind === 'comment' || kind === 'addr-type') anchorIndex = i
  }
  return anchorIndex
}

function printMatch(match: Match, style: PrintStyle): string {
  const definition = matchDefinition(match)
  const text = definition.print(match, style)
  if (definition.syntax === 'header') return text
  const module = moduleName(match, definition)
  return module === '' ? text : joinArguments(`-m ${module}`, text)
}

/** Returns the name that follows `-m`. It is empty for options that the parser found outside any module. */
function moduleName(match: Match, { modules }: MatchDefinition<Match>): string {
  if (match.kind === 'ports') return match.protocol
  // An `opaque` match is one that the parser does not support and keeps as text.
  if (match.kind === 'opaque') return match.module
  return modules[0] ?? ''
}

/** Prints `-j` or `-g` and the target, with a leading space. */
function printTarget(target: Target, style: PrintStyle): string {
  return ` ${target.kind === 'jump' && target.isGoto ? '-g' : '-j'} ${targetDefinition(target).print(target, style)}`
}
