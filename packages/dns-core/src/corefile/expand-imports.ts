// Snippets and imports: takes definitions out of the words of a Corefile and puts their words where they are imported.

import type { Problem } from '@kubewire/kube-model'
import { corefileProblem } from './corefile-problem.ts'
import { lexCorefile, type Token } from './lex.ts'

/** Reads the files that `import` directives name. */
export interface ImportFiles {
  /** Files that match a path or glob relative to the importing file, in order, with their texts. */
  read(pattern: string, importingFile: string): readonly { readonly file: string; readonly text: string }[]
}

/** Limits of the original (CoreDNS 1.15 coremain, against imports that import each other). */
const maxSnippets = 10_000
const maxFiles = 100_000
/** Within those limits, a large snippet could still be repeated until the memory is full. */
const maxWords = 5_000_000

interface Expansion {
  readonly files: ImportFiles
  readonly problems: Problem[]
  readonly snippets: Map<string, readonly Token[]>
  /** The words of each file. */
  readonly lexed: Map<string, readonly Token[]>
  /** The files and snippets that are being expanded. */
  readonly within: Set<string>
  snippetCount: number
  fileCount: number
}

/** The words of a file or a snippet, and how far they are read. */
interface Source {
  readonly name: string
  readonly tokens: readonly Token[]
  at: number
  depth: number
}

/** Expands all imports of a file's words; problems are collected and the import is left out. */
export function expandImports(tokens: readonly Token[], files: ImportFiles, problems: Problem[]): Token[] {
  const expansion: Expansion = {
    files,
    problems,
    snippets: new Map(),
    lexed: new Map(),
    within: new Set(),
    snippetCount: 0,
    fileCount: 0,
  }
  const out: Token[] = []
  const open = [sourceOf('', tokens)]
  let wordCount = 0
  for (let source = open.at(-1); source !== undefined; source = open.at(-1)) {
    expansion.within.add(source.name)
    const target = copyUntilImport(source, out, expansion)
    if (target === undefined) {
      expansion.within.delete(source.name)
      open.pop()
      continue
    }
    for (const imported of importOne(target, expansion).toReversed()) {
      wordCount += imported.tokens.length
      open.push(imported)
    }
    if (wordCount <= maxWords) continue
    problems.push(corefileProblem(`imports expand to more than ${maxWords} words`, target))
    return []
  }
  return out
}

function sourceOf(name: string, tokens: readonly Token[]): Source {
  return { name, tokens, at: 0, depth: 0 }
}

/** @returns what the next import names; `undefined` at the end of the source */
function copyUntilImport(source: Source, out: Token[], expansion: Expansion): Token | undefined {
  const { tokens } = source
  for (let i = source.at; i < tokens.length; i++) {
    const token = tokens[i]
    if (token === undefined) break
    const isFirst = token.startsLine || tokens[i - 1]?.text === '{'
    const snippet = /^\((.+)\)$/.exec(token.text)?.[1]
    if (source.depth === 0 && isFirst && snippet !== undefined && tokens[i + 1]?.text === '{') {
      i = defineSnippet(tokens, i, snippet, expansion)
      continue
    }
    if (isFirst && token.text === 'import') {
      const target = tokens[i + 1]
      source.at = i + 2
      if (target !== undefined && !target.startsLine) return target
      expansion.problems.push(corefileProblem(`Wrong argument count or unexpected line ending after 'import'`, token))
      continue
    }
    if (token.text === '{') source.depth++
    else if (token.text === '}') source.depth--
    out.push(token)
  }
  return undefined
}

function defineSnippet(tokens: readonly Token[], at: number, name: string, expansion: Expansion): number {
  const head = tokens[at]
  let depth = 0
  let end = at + 1
  for (; end < tokens.length; end++) {
    if (tokens[end]?.text === '{') depth++
    else if (tokens[end]?.text === '}' && --depth === 0) break
  }
  if (head !== undefined && expansion.snippets.has(name)) {
    expansion.problems.push(corefileProblem(`redeclaration of previously declared snippet ${name}`, head))
  }
  const body = tokens.slice(at + 2, end)
  expansion.snippets.set(
    name,
    body.map((token, i) => (i === 0 ? { ...token, startsLine: true } : token)),
  )
  return end
}

function importOne(target: Token, expansion: Expansion): readonly Source[] {
  const { within, lexed } = expansion
  const snippet = expansion.snippets.get(target.text)
  if (snippet !== undefined) {
    if (within.has(target.text) || ++expansion.snippetCount > maxSnippets) {
      expansion.problems.push(corefileProblem(`maximum snippet import depth (${maxSnippets}) exceeded`, target))
      return []
    }
    return [sourceOf(target.text, snippet)]
  }
  if ((target.text.match(/[*?]/g) ?? []).length > 1) {
    expansion.problems.push(
      corefileProblem(`Glob pattern may only contain one wildcard (*), but has others: ${target.text}`, target),
    )
    return []
  }
  const found = expansion.files.read(target.text, target.file)
  if (found.length === 0 && !/[*?]/.test(target.text)) {
    expansion.problems.push(corefileProblem(`File to import not found: ${target.text}`, target))
  }
  return found.flatMap(({ file, text }) => {
    if (within.has(file) || ++expansion.fileCount > maxFiles) {
      expansion.problems.push(corefileProblem(`maximum file import depth (${maxSnippets}) exceeded`, target))
      return []
    }
    const tokens = lexed.get(file) ?? lexCorefile(text, file)
    lexed.set(file, tokens)
    return sourceOf(file, tokens)
  })
}
