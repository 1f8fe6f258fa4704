// The examples in the doc comments of the four libraries' main exports, as an editor shows them.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { sourceFiles } from '../check/source-files.mjs'
import { mainExports } from '../typedoc/main-exports.mjs'
import { type CodeBlock, extractCode } from './extract-code.ts'

const libraries = ['informer', 'dns-core', 'iptables-gen', 'nginx-gen']

/** Each main export, with the fenced programs in its doc comment. */
export function docCommentExamples(
  root: string,
): readonly { readonly name: string; readonly blocks: readonly CodeBlock[] }[] {
  const files = sourceFiles(root).filter((file) => file.endsWith('.ts'))
  return libraries.flatMap((library) => {
    const documented = files
      .filter((file) => file.startsWith(`packages/${library}/src/`))
      .flatMap((file) => examplesIn(file, readFileSync(join(root, file), 'utf8')))
    return [...mainExports(library)].map((name) => ({
      name: `${library}: ${name}`,
      blocks: documented.filter((block) => block.name === name),
    }))
  })
}

function examplesIn(file: string, source: string): readonly (CodeBlock & { readonly name: string })[] {
  const comments = source.matchAll(
    /^\/\*\*\n((?: \*(?: .*)?\n)+) \*\/\nexport (?:async )?(?:function|const|class) (\w+)/gm,
  )
  return [...comments].flatMap(({ 1: comment = '', 2: name = '', index }) => {
    const firstLine = source.slice(0, index).split('\n').length
    return extractCode(file, comment.replaceAll(/^ \* ?/gm, '')).map((block) => ({
      ...block,
      name,
      line: firstLine + block.line,
    }))
  })
}
