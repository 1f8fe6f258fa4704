// Parses nginx configuration text into a tree. Used for snippets, and for the nginx.conf of other programs. It never
// throws: an invalid statement is reported as a problem with its position, and parsing continues.

import type { Problem, WithProblems } from '@kubewire/kube-model'
import type { NginxProblemCode } from '../../problem-codes.ts'
import { type ConfigStatement, lexStatement } from './lex.ts'
import { findLuaBlockEnd } from './lex-lua.ts'
import { type Argument, type ConfigNode, type ConfigPosition, type ConfigTree, interpolated } from './node.ts'

/**
 * Parses a configuration as nginx would. Quotes and escapes are removed from arguments, `if` conditions lose their
 * parentheses, and Lua blocks keep their code. `include` is not followed.
 *
 * @param fileName - the name to show in problems
 * @returns the tree, with an `NGX_CONFIG_SYNTAX` problem for each syntax error
 */
export function parseConfig(text: string, fileName = 'nginx.conf'): WithProblems<ConfigTree> {
  const state: ParserState = {
    text,
    fileName,
    problems: [],
    lineOffsets: lineStarts(text),
    offset: 0,
    depth: 0,
    isTooDeep: false,
  }
  const nodes: ConfigNode[] = []
  for (;;) {
    const { children, isClosed } = parseChildren(state)
    if (state.isTooDeep) return { value: [], problems: state.problems }
    for (const node of children) nodes.push(node)
    if (!isClosed) return { value: nodes, problems: state.problems }
    // There is no block to close at the top level, so report the brace and continue after it.
    report(state, 'unexpected "}"', state.offset - 1)
  }
}

interface ParserState {
  readonly text: string
  readonly fileName: string
  readonly problems: Problem[]
  /** The offset at which each line starts. */
  readonly lineOffsets: readonly number[]
  offset: number
  depth: number
  /** Set once `depth` exceeds `maxDepth`. The rest of the text is then skipped, and the whole tree is discarded. */
  isTooDeep: boolean
}

/** The maximum nesting of blocks. Code that walks a tree is recursive, so deeper trees could overflow the stack. */
const maxDepth = 1250

// Parses nodes up to and including the block's closing `}`, or up to the end of the text.
function parseChildren(state: ParserState): { readonly children: ConfigNode[]; readonly isClosed: boolean } {
  const children: ConfigNode[] = []
  for (;;) {
    const statement = lexStatement(state.text, state.offset)
    state.offset = statement.nextOffset
    if (statement.kind === 'end' || statement.kind === 'close')
      return { children, isClosed: statement.kind === 'close' }
    // The only token of an `error` statement is its message.
    if (statement.kind === 'error') report(state, statement.tokens[0] ?? '', statement.start)
    else children.push(parseStatement(state, statement))
  }
}

function parseStatement(state: ParserState, statement: ConfigStatement): ConfigNode {
  const position = positionAt(state, statement.start)
  const [name = '', ...tokens] = statement.tokens
  // The only token of a comment is its text.
  if (statement.kind === 'comment') return { kind: 'comment', text: name, position }
  // An `interpolated` argument is one in which `$variables` expand.
  const args = tokens.map(interpolated)
  if (statement.kind === 'simple') return { kind: 'directive', name, args, position }
  if (/^\w+_by_lua_block$/.test(name)) return parseLua(state, name, position)
  state.depth++
  if (state.depth > maxDepth) {
    report(state, `blocks are nested more than ${maxDepth} levels deep`, statement.start, 'nothing is read')
    state.isTooDeep = true
    state.offset = state.text.length
  }
  const { children, isClosed } = parseChildren(state)
  if (isClosed) state.depth--
  else if (!state.isTooDeep) {
    report(state, `expected "}" that closes ${name}, found the end of the file`, statement.start)
  }
  return { kind: 'block', name, args: name === 'if' ? parseIfCondition(state, statement) : args, children, position }
}

/** Parses the body of a Lua block, which has Lua's syntax. A block that is never closed extends to the end. */
function parseLua(state: ParserState, name: string, position: ConfigPosition): ConfigNode {
  const end = findLuaBlockEnd(state.text, state.offset)
  if (end === -1) report(state, `expected "}" that closes ${name}, found the end of the file`, state.offset)
  const code = state.text.slice(state.offset, end === -1 ? undefined : end)
  state.offset = end === -1 ? state.text.length : end + 1
  return { kind: 'lua', name, code: dedent(code), position }
}

// Strips the parentheses from an `if` condition. `if ($a = b)` is lexed as `($a`, `=` and `b)`. If the last token is
// quoted, `)` is a separate token.
function parseIfCondition(state: ParserState, statement: ConfigStatement): Argument[] {
  const tokens = statement.tokens.slice(1)
  if (!tokens[0]?.startsWith('(') || !tokens.at(-1)?.endsWith(')')) {
    report(state, 'expected a condition in parentheses behind if', statement.start)
  }
  if (tokens[0] === '(') tokens.shift()
  else if (tokens[0]?.startsWith('(')) tokens[0] = tokens[0].slice(1)
  const last = tokens.length - 1
  if (tokens[last] === ')') tokens.pop()
  else if (tokens[last]?.endsWith(')')) tokens[last] = tokens[last].slice(0, -1)
  return tokens.map(interpolated)
}

function dedent(code: string): string {
  const lines = code.split('\n').map((line) => line.trimEnd())
  while (lines[0] === '') lines.shift()
  while (lines.at(-1) === '') lines.pop()
  const indents = lines.filter((line) => line !== '').map((line) => line.length - line.trimStart().length)
  const indent = indents.reduce((min, width) => Math.min(min, width), Number.MAX_SAFE_INTEGER)
  return lines.map((line) => line.slice(indent)).join('\n')
}

/** Records a syntax error. `fallback` tells the user what the parser does about it. */
function report(state: ParserState, message: string, offset: number, fallback = 'the statement is skipped'): void {
  state.problems.push({
    code: 'NGX_CONFIG_SYNTAX' satisfies NginxProblemCode,
    severity: 'error',
    object: { kind: 'File', name: state.fileName },
    path: '',
    message,
    fallback,
    position: { file: state.fileName, ...positionAt(state, offset) },
  })
}

function lineStarts(text: string): number[] {
  const starts = [0]
  for (let offset = text.indexOf('\n'); offset !== -1; offset = text.indexOf('\n', offset + 1)) starts.push(offset + 1)
  return starts
}

/** Converts an offset into a line and column, by binary search. */
function positionAt(state: ParserState, offset: number): ConfigPosition {
  let low = 0
  let high = state.lineOffsets.length - 1
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if ((state.lineOffsets[middle] as number) <= offset) low = middle
    else high = middle - 1
  }
  return { line: low + 1, column: offset - (state.lineOffsets[low] as number) + 1 }
}
