// The examples of the packages' READMEs, as a user would copy them.

import { readFileSync } from 'node:fs'
import { type CodeBlock, extractCode } from '../../tools/docs/extract-code.ts'

function firstBlock(name: string, heading?: string): CodeBlock {
  const pages = [`packages/${name}/README.md`, `docs/reference/${name}.md`]
  const text = pages.map((page) => readFileSync(new URL(`../../${page}`, import.meta.url), 'utf8')).join('\n')
  const [block] = extractCode(name, heading === undefined ? text : (text.split(`# ${heading}\n`)[1] ?? ''))
  if (block === undefined)
    throw new Error(`expected an example in ${pages.join(' or ')}, under ${heading ?? 'any heading'}`)
  return block
}

/** The first TypeScript example of a package's README, or of a section of that README or its reference page. */
export function readmeExample(name: string, heading?: string): string {
  return firstBlock(name, heading).code
}

/** What the README says that its first example prints. */
export function readmeOutput(name: string): string {
  return firstBlock(name).output ?? ''
}
