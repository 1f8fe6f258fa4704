// Expands the `import` directives of a Corefile before it is parsed. Each `import` is replaced by the tokens of the
// files or the snippet that it names. A snippet is a reusable block: `(common) { errors }` defines one, and
// `import common` inserts `errors`. The definitions themselves are removed. Error messages follow those of CoreDNS.

import type { Problem } from '@kubewire/kube-model'
import { corefileProblem } from './corefile-problem.ts'
import { type CorefileToken, lexCorefile } from './lex.ts'

/** Reads the files that `import` directives name. */
export interface ImportFiles {
  /** Returns the files that match a path or glob, in order. The pattern is relative to the importing file. */
  read(pattern: string, importingFile: string): readonly { readonly file: string; readonly text: string }[]
}

/** The maximum total numbers of snippet and file imports. CoreDNS 1.15 (coremain) sets them to stop import cycles. */
const maxSnippetImports = 10_000
const maxFileImports = 100_000
/** Bounds the total number of tokens. Within the limits above, repeating a large snippet could still exhaust memory. */
const maxTokens = 5_000_000

/** The state of one call of `expandImports`. */
interface ExpansionState {
  readonly files: ImportFiles
  readonly problems: Problem[]
  readonly snippets: Map<string, readonly CorefileToken[]>
  /** The tokens of each file that has been imported. */
  readonly tokensByFile: Map<string, readonly CorefileToken[]>
  /** The files and snippets that are being expanded, to detect cycles. */
  readonly sourcesInProgress: Set<string>
  /** The numbers of snippets and files imported so far, including repeats. */
  snippetImportCount: number
  fileImportCount: number
}

/** The tokens of a file or snippet, with the read position and the brace depth at that position. */
interface TokenSource {
  /** The snippet's name or the file's path. Empty for the Corefile itself. */
  readonly name: string
  readonly tokens: readonly CorefileToken[]
  position: number
  depth: number
}

/**
 * Expands all imports in a file's tokens. An invalid import is skipped and added to `problems`. If the imports exceed
 * `maxTokens`, that is added to `problems` too, and no tokens are returned.
 */
export function expandImports(
  tokens: readonly CorefileToken[],
  files: ImportFiles,
  problems: Problem[],
): CorefileToken[] {
  const expansion: ExpansionState = {
    files,
    problems,
    snippets: new Map(),
    tokensByFile: new Map(),
    sourcesInProgress: new Set(),
    snippetImportCount: 0,
    fileImportCount: 0,
  }
  const out: CorefileToken[] = []
  const sourceStack = [createTokenSource('', tokens)]
  let tokenCount = 0
  for (let source = sourceStack.at(-1); source !== undefined; source = sourceStack.at(-1)) {
    expansion.sourcesInProgress.add(source.name)
    const importArgument = copyUntilImport(source, out, expansion)
    if (importArgument === undefined) {
      expansion.sourcesInProgress.delete(source.name)
      sourceStack.pop()
      continue
    }
    // The last source on the stack is read first, so push the files in reverse order.
    for (const imported of resolveImport(importArgument, expansion).toReversed()) {
      tokenCount += imported.tokens.length
      sourceStack.push(imported)
    }
    if (tokenCount > maxTokens) {
      problems.push(corefileProblem(`imports expand to more than ${maxTokens} words`, importArgument))
      return []
    }
  }
  return out
}

function createTokenSource(name: string, tokens: readonly CorefileToken[]): TokenSource {
  return { name, tokens, position: 0, depth: 0 }
}

/**
 * Copies tokens to `out` up to the next `import`, and returns its argument. Snippet definitions are recorded instead of
 * copied. Returns `undefined` at the end of the source.
 */
function copyUntilImport(
  source: TokenSource,
  out: CorefileToken[],
  expansion: ExpansionState,
): CorefileToken | undefined {
  const { tokens } = source
  for (let i = source.position; i < tokens.length; i++) {
    const token = tokens[i]
    if (token === undefined) break
    const startsDirective = token.startsLine || tokens[i - 1]?.text === '{'
    const snippetName = /^\((.+)\)$/.exec(token.text)?.[1]
    const opensTopLevelBlock = source.depth === 0 && startsDirective && tokens[i + 1]?.text === '{'
    // `(name) {` at the top level defines a snippet.
    if (opensTopLevelBlock && snippetName !== undefined) {
      i = defineSnippet(tokens, i, snippetName, expansion)
      continue
    }
    if (startsDirective && token.text === 'import') {
      const importArgument = tokens[i + 1]
      // The next call for this source resumes after `import` and its argument.
      source.position = i + 2
      if (importArgument !== undefined && !importArgument.startsLine) return importArgument
      expansion.problems.push(corefileProblem(`Wrong argument count or unexpected line ending after 'import'`, token))
      continue
    }
    if (token.text === '{') source.depth++
    else if (token.text === '}') source.depth--
    out.push(token)
  }
  return undefined
}

/** Records the snippet whose `(name)` token is at `position`, and returns the index of its closing brace. */
function defineSnippet(
  tokens: readonly CorefileToken[],
  position: number,
  name: string,
  expansion: ExpansionState,
): number {
  const nameToken = tokens[position]
  let depth = 0
  let end = position + 1
  for (; end < tokens.length; end++) {
    if (tokens[end]?.text === '{') depth++
    else if (tokens[end]?.text === '}' && --depth === 0) break
  }
  if (nameToken !== undefined && expansion.snippets.has(name)) {
    expansion.problems.push(corefileProblem(`redeclaration of previously declared snippet ${name}`, nameToken))
  }
  const body = tokens.slice(position + 2, end)
  // The body may start on the line of its `{`, but must begin a new directive where it is imported.
  expansion.snippets.set(
    name,
    body.map((token, i) => (i === 0 ? { ...token, startsLine: true } : token)),
  )
  return end
}

/** Returns the snippet or the files that one `import` names. A snippet takes precedence over a file of that name. */
function resolveImport(importArgument: CorefileToken, expansion: ExpansionState): readonly TokenSource[] {
  const { sourcesInProgress, tokensByFile } = expansion
  const snippet = expansion.snippets.get(importArgument.text)
  if (snippet !== undefined) {
    // A cycle is reported at once, with the message of the limit that it would eventually exceed.
    if (sourcesInProgress.has(importArgument.text) || ++expansion.snippetImportCount > maxSnippetImports) {
      expansion.problems.push(
        corefileProblem(`maximum snippet import depth (${maxSnippetImports}) exceeded`, importArgument),
      )
      return []
    }
    return [createTokenSource(importArgument.text, snippet)]
  }
  // COMPAT: CoreDNS allows one `*` and one `?`, and rejects character classes such as `[a-z]` with the same message.
  const hasBrackets = importArgument.text.includes('[') && importArgument.text.includes(']')
  if (hasBrackets || /\*.*\*|\?.*\?/s.test(importArgument.text)) {
    expansion.problems.push(
      corefileProblem(
        `Glob pattern may only contain one wildcard (*), but has others: ${importArgument.text}`,
        importArgument,
      ),
    )
    return []
  }
  const matchedFiles = expansion.files.read(importArgument.text, importArgument.file)
  // A glob may match nothing, but a plain path must exist.
  if (matchedFiles.length === 0 && !/[*?]/.test(importArgument.text)) {
    expansion.problems.push(corefileProblem(`File to import not found: ${importArgument.text}`, importArgument))
  }
  return matchedFiles.flatMap(({ file, text }) => {
    if (sourcesInProgress.has(file) || ++expansion.fileImportCount > maxFileImports) {
      // COMPAT: CoreDNS prints the limit for snippets here, not the limit for files.
      expansion.problems.push(
        corefileProblem(`maximum file import depth (${maxSnippetImports}) exceeded`, importArgument),
      )
      return []
    }
    const tokens = tokensByFile.get(file) ?? lexCorefile(text, file)
    tokensByFile.set(file, tokens)
    return createTokenSource(file, tokens)
  })
}
