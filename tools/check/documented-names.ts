// Finds the names that the user docs show.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { sourceFiles } from './source-files.mjs'

/** Path from the root of a checkout → text. */
export type Pages = ReadonlyMap<string, string>

const userPage = /^(?:README\.md|(?:packages|apps)\/[^/]+\/README\.md|examples\/.*\.(?:md|ts|mjs)|docs\/.*\.md)$/
const otherPage = /^docs\/(?:development\/|ARCHITECTURE\.md)/
/** The docs describe these entry points as a whole: the built-in resources, and the matchers. */
const wholeEntry = /^informer\/resources$|\/vitest$/
const codeBlock = /^ *```.*?^ *```/gms

export function readUserDocs(checkout: string): Pages {
  const paths = sourceFiles(checkout).filter((path) => userPage.test(path) && !otherPage.test(path))
  return new Map(paths.map((path) => [path, readFileSync(join(checkout, path), 'utf8')]))
}

/** Those exports of an entry point, such as `dns-core/testing`, that a page imports or names. */
export function documentedNames(pages: Pages, entry: string, exports: readonly string[]): readonly string[] {
  if (wholeEntry.test(entry)) return exports
  const [library = ''] = entry.split('/')
  const shown = [...pages].flatMap(([path, text]) => {
    // A single word, such as `list` or `Service`, has other meanings too.
    const isAboutLibrary = path.includes(`/${library}`) || text.includes(`@kubewire/${library}`)
    const named = path.endsWith('.md') ? namedIn(text) : []
    return [...importedIn(text, entry), ...named.filter((word) => isAboutLibrary || /[a-z][A-Z]/.test(word))]
  })
  return exports.filter((name) => shown.includes(name))
}

export function codeSpans(markdown: string): readonly string[] {
  return [...markdown.replaceAll(codeBlock, '').matchAll(/`([^`]+)`/g)].map(([, span = '']) => span)
}

function importedIn(text: string, entry: string): readonly string[] {
  const specifier = `'(?:@kubewire/)?${entry}'`
  const imports = new RegExp(`\\{([^{}]*)\\} (?:from |= require\\()${specifier}|import\\(${specifier}\\)\\.(\\w+)`, 'g')
  return [...text.matchAll(imports)].flatMap(([, list, member = '']) => (list ?? member).match(/\w+/g) ?? [])
}

/** The words of code spans, and the functions that code blocks call. Members and parts of paths are skipped. */
function namedIn(markdown: string): readonly string[] {
  const words = codeSpans(markdown).flatMap((span) => span.match(/(?<![\w/-]|[^.]\.|^\.)\w+(?![\w/-])/g) ?? [])
  const calls = markdown.match(codeBlock)?.flatMap((code) => code.match(/(?<![\w.])[a-z]+[A-Z]\w*(?=\()/g) ?? [])
  return [...words, ...(calls ?? [])]
}
