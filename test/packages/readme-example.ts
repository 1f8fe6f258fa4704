// The examples of the packages' READMEs, as a user would copy them.

import { readFileSync } from 'node:fs'
import { type CodeBlock, extractCode } from '../../tools/docs/extract-code.ts'

function firstBlock(name: string, heading?: string): CodeBlock {
  const readme = readFileSync(new URL(`../../packages/${name}/README.md`, import.meta.url), 'utf8')
  const [block] = extractCode(name, heading === undefined ? readme : (readme.split(`\n## ${heading}\n`)[1] ?? ''))
  if (block === undefined)
    throw new Error(`expected an example in the README of ${name}, under ${heading ?? 'any heading'}`)
  return block
}

/** The first TypeScript example of a package's README, or of one of its sections. */
export function readmeExample(name: string, heading?: string): string {
  return firstBlock(name, heading).code
}

/** What the README says that its first example prints. */
export function readmeOutput(name: string): string {
  return firstBlock(name).output ?? ''
}
