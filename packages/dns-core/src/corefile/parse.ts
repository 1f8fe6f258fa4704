// Parses Corefile text into server blocks and directives, and expands imports and environment variables. It checks only
// the syntax. Its caller, server-plans.ts, checks what the directives mean.

import type { Problem } from '@kubewire/kube-model'
import { corefileProblem } from './corefile-problem.ts'
import type { CorefileBlock, Directive, DirectiveToken } from './directive.ts'
import { expandImports, type ImportFiles } from './expand-imports.ts'
import { expandEnvironment, lexCorefile, type Token } from './lex.ts'

/** A parsed Corefile: its server blocks and syntax problems. */
export interface Corefile {
  readonly blocks: readonly CorefileBlock[]
  readonly problems: readonly Problem[]
}

/** The environment variables and files that a Corefile can refer to. */
export interface CorefileSurroundings {
  readonly environment: (name: string) => string | undefined
  readonly files: ImportFiles
}

/** A `CorefileSurroundings` with no environment variables and no files to import. */
export const noSurroundings: CorefileSurroundings = { environment: () => undefined, files: { read: () => [] } }

/**
 * Parses a Corefile. A syntax problem carries its file and line. Parsing stops at the first one, and what was read up
 * to that point is still returned, so the last block may be incomplete.
 */
export function parseCorefile(
  text: string,
  fileName: string,
  surroundings: CorefileSurroundings = noSurroundings,
): Corefile {
  const problems: Problem[] = []
  const expanded = expandImports(lexCorefile(text, fileName), surroundings.files, problems)
  const tokens = expanded.map((token) => ({ ...token, text: expandEnvironment(token.text, surroundings.environment) }))
  const reader = new TokenReader(tokens, problems)
  const blocks: CorefileBlock[] = []
  while (problems.length === 0 && !reader.isAtEnd()) blocks.push(readBlock(reader))
  return { blocks: blocks.filter((block) => block.keys.length > 0), problems }
}

/** A cursor over the tokens of a Corefile. Only the first problem is recorded, and `isAtEnd` is true from then on. */
class TokenReader {
  private at = 0
  private readonly tokens: readonly Token[]
  private readonly problems: Problem[]

  constructor(tokens: readonly Token[], problems: Problem[]) {
    this.tokens = tokens
    this.problems = problems
  }

  isAtEnd(): boolean {
    return this.at >= this.tokens.length || this.problems.length > 0
  }

  peek(): Token | undefined {
    return this.tokens[this.at]
  }

  take(): Token | undefined {
    return this.tokens[this.at++]
  }

  /** Returns the token that was taken most recently, or an empty placeholder if none has been taken. */
  last(): DirectiveToken {
    return this.tokens[Math.min(this.at, this.tokens.length) - 1] ?? { text: '', file: '', line: 1 }
  }

  fail(text: string, at: DirectiveToken = this.last()): void {
    if (this.problems.length === 0) this.problems.push(corefileProblem(text, at))
  }
}

/** Reads a server block: its addresses, such as `example.org:53`, which CoreDNS calls keys, and then its directives. */
function readBlock(reader: TokenReader): CorefileBlock {
  const keys: DirectiveToken[] = []
  let endsWithComma = false
  while (!reader.isAtEnd()) {
    const token = reader.peek()
    if (token === undefined || token.text === '{') break
    // The addresses continue on the next line only after a trailing comma.
    const isListComplete = keys.length > 0 && !endsWithComma
    if (isListComplete && token.startsLine) break
    reader.take()

    for (const key of token.text.split(',')) if (key !== '') keys.push({ ...token, text: key })
    endsWithComma = token.text.endsWith(',')
  }
  // A Corefile with a single server block may omit the braces.
  if (reader.peek()?.text !== '{') return { keys, directives: readDirectives(reader, 'file') }
  if (endsWithComma && keys.length > 0) {
    reader.fail(`Expected another address but had '{' - check for extra comma`, reader.peek())
  }
  reader.take()
  return { keys, directives: readDirectives(reader, 'server block') }
}

/**
 * Reads directives up to the closing brace or the end of the file. As in CoreDNS, the last server block may omit its
 * closing brace if the file ends with the closing brace of a directive.
 *
 * @param enclosing - what contains the directives: a server block in braces, the block of another directive, or the
 * whole file if its only server block has no braces
 */
function readDirectives(reader: TokenReader, enclosing: 'server block' | 'directive' | 'file', depth = 0): Directive[] {
  const directives: Directive[] = []
  for (;;) {
    const token = reader.peek()
    if (token === undefined) {
      const { text } = reader.last()
      if (enclosing === 'directive') reader.fail(`Unexpected EOF`)
      if (enclosing === 'server block' && text !== '}')
        reader.fail(`Syntax error: Unexpected token '${text}', expecting '}'`)
      return directives
    }
    if (token.text === '}') {
      if (enclosing === 'file') reader.fail(`Unexpected '}' because no matching opening brace`, token)
      reader.take()
      return directives
    }
    // Tokens remain here, so `isAtEnd` means that a problem has been reported.
    if (reader.isAtEnd()) return directives
    directives.push(readDirective(reader, depth))
  }
}

/** Bounds the recursion, so that deeply nested braces cannot overflow the stack. */
const maxDepth = 2500

/** Reads a directive: its name, the arguments on the same line, and its block if it has one. */
function readDirective(reader: TokenReader, depth: number): Directive {
  const name = reader.take() ?? reader.last()
  const args: DirectiveToken[] = []
  let block: Directive[] | undefined
  for (;;) {
    const token = reader.peek()
    if (token === undefined || token.startsLine || token.text === '}') break
    reader.take()
    if (token.text === '{') {
      if (depth >= maxDepth) reader.fail(`blocks are nested more than ${maxDepth} levels deep`, token)
      block = readDirectives(reader, 'directive', depth + 1)
      break
    }
    args.push(token)
  }
  const end = reader.last()
  return block === undefined ? { name, args, end } : { name, args, block, end }
}
