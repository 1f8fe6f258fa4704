// Checks a rendered nginx.conf against the `config` assertions of a test scenario: required and forbidden lines, the
// contents of blocks, the order of servers, and the size.

import { withoutProtocolPools } from '../generate/nginx-conf/connection-pools.ts'
import { parseConfig } from '../language/syntax/parse.ts'
import { type PlainNode, plainLine, plainTree } from '../language/syntax/plain.ts'
import type { ConfigSpec } from './ingress-case.ts'

/**
 * The result of one assertion. `fact` describes the assertion, and `complaint` says why it failed (`undefined` if it
 * passed).
 */
export interface CheckedFact {
  readonly fact: string
  readonly complaint: string | undefined
}

/**
 * Checks the text of an nginx.conf against every assertion of `spec` except `valid`, which needs a real nginx.
 *
 * @param matchesSubstrings - whether the top-level `contains` and `absent` also match parts of lines. Otherwise they
 * match only whole lines, or a `/regex/`.
 */
export function checkConfigFacts(text: string, spec: ConfigSpec, matchesSubstrings: boolean): readonly CheckedFact[] {
  const { value, problems } = parseConfig(text)
  // The directives and their arguments. `plainLine` prints one as the line that assertions are compared with.
  const tree = plainTree(value)
  const lines = tree.flatMap(linesOf)
  const hasLine = (expected: string): boolean =>
    (matchesSubstrings && text.includes(expected)) || lines.some((line) => matchesLine(expected, line))
  const results: CheckedFact[] = problems.map((problem) => resultOf('parses', problem.message))
  for (const expected of spec.contains ?? [])
    results.push(resultOf(`contains ${expected}`, hasLine(expected) ? undefined : 'no such line'))
  for (const expected of spec.absent ?? [])
    results.push(resultOf(`absent ${expected}`, hasLine(expected) ? 'there is such a line' : undefined))
  for (const name of spec.absentDirectives ?? []) {
    const found = lines.find((line) => line === name || line.startsWith(`${name} `))
    results.push(resultOf(`absentDirectives ${name}`, found && `found ${found}`))
  }
  for (const block of spec.blocks ?? []) results.push(...checkBlock(tree, block))
  if (spec.serverOrder !== undefined) {
    const found = serversOf(tree)
      .map(firstServerName)
      .filter((name) => spec.serverOrder?.includes(name))
    results.push(
      resultOf('serverOrder', found.join() === spec.serverOrder.join() ? undefined : `found ${found.join(', ')}`),
    )
  }
  if (spec.maxBytes !== undefined) {
    const bytes = new TextEncoder().encode(text).length
    results.push(resultOf(`maxBytes ${spec.maxBytes}`, bytes <= spec.maxBytes ? undefined : `found ${bytes}`))
  }
  return results
}

type BlockAssertions = NonNullable<ConfigSpec['blocks']>[number]

// Checks the assertions about one server or location block, including the blocks nested in it. As nginx inherits
// directives, `contains` also accepts a line of an enclosing block if no block further in has a directive of that name.
// `absent` ignores the enclosing blocks.
function checkBlock(tree: readonly PlainNode[], block: BlockAssertions): CheckedFact[] {
  const blockLabel = block.location === undefined ? block.server : `${block.server} location ${block.location}`
  const http = tree.find((node) => node.name === 'http')?.children ?? []
  // A server is identified by its first `server_name`. The `includes` test keeps an empty `block.server` from matching
  // a server without names, whose `firstServerName` is empty too.
  const server = serversOf(tree).find(
    (node) => serverNamesOf(node).includes(block.server) && firstServerName(node) === block.server,
  )
  const target = server && (block.location === undefined ? server : findLocation(server, block.location))
  if (server === undefined || target === undefined) return [resultOf(blockLabel, 'there is no such block')]
  const blockLines = (target.children ?? []).flatMap(linesOf)
  // The directives of the block and of each block around it, innermost first.
  const levels =
    target === server ? [server.children ?? [], http] : [target.children ?? [], server.children ?? [], http]
  const hasLine = (expected: string): boolean => blockLines.some((line) => matchesLine(expected, line))
  const results: CheckedFact[] = []
  for (const expected of block.contains ?? []) {
    const isPresent = hasLine(expected) || isInherited(expected, levels)
    results.push(resultOf(`${blockLabel} contains ${expected}`, isPresent ? undefined : 'no such line'))
  }
  for (const expected of block.absent ?? [])
    results.push(resultOf(`${blockLabel} absent ${expected}`, hasLine(expected) ? 'there is such a line' : undefined))
  return results
}

/** Reports whether `expected` appears in the innermost of `levels` that has a directive of the same name. */
function isInherited(expected: string, levels: readonly (readonly PlainNode[])[]): boolean {
  const name = expected.split(' ')[0] ?? ''
  const level = levels.find((nodes) => nodes.some((node) => node.name === name))
  return level?.some((node) => node.children === undefined && matchesLine(expected, plainLine(node))) === true
}

function resultOf(assertion: string, failure: string | undefined): CheckedFact {
  return { fact: assertion, complaint: failure }
}

/** Reports whether `line` equals `expected`, or matches it if `expected` is written as `/regex/` or `/regex/i`. */
function matchesLine(expected: string, line: string): boolean {
  const pattern = /^\/(.*)\/(i?)$/s.exec(expected)
  return [line, withoutProtocolPools(line)].some((text) =>
    pattern === null ? expected === text : new RegExp(pattern[1] ?? '', pattern[2]).test(text),
  )
}

/** Returns a directive and everything nested in it, one line of text each. */
function linesOf(node: PlainNode): string[] {
  return [plainLine(node), ...(node.children ?? []).flatMap(linesOf)]
}

function serversOf(tree: readonly PlainNode[]): PlainNode[] {
  return (tree.find((node) => node.name === 'http')?.children ?? []).filter((node) => node.name === 'server')
}

function serverNamesOf(server: PlainNode): readonly string[] {
  return (server.children ?? []).filter((node) => node.name === 'server_name').flatMap((node) => node.args)
}

function firstServerName(server: PlainNode): string {
  return serverNamesOf(server)[0] ?? ''
}

function findLocation(server: PlainNode, expected: string): PlainNode | undefined {
  return (server.children ?? []).find((node) => node.name === 'location' && node.args.join(' ') === expected)
}
