// hosts, acl and rewrite parse their own lines, so their syntax in the reference is written by hand. This test compares it
// with the keywords that their parsers test for.

import { expect, it } from 'vitest'
import { pluginExamples } from './examples.ts'
import { pluginRegistry } from './registry.ts'

/** The files that parse each plugin's directive, and the strings compared there that are not keywords. */
const parsers = {
  hosts: { files: ['hosts/hosts.ts'], otherStrings: ['next'] },
  acl: { files: ['acl.ts'], otherStrings: [] },
  rewrite: {
    files: ['rewrite/rewrite-config.ts', 'rewrite/rewrite-edns.ts'],
    otherStrings: ['group', 'literal', 'owner', 'string', 'udp'],
  },
}

const sources = import.meta.glob(['./acl.ts', './hosts/*.ts', './rewrite/*.ts'], {
  query: '?raw',
  import: 'default',
  eager: true,
})

/** The lower-case words in `case` labels, in comparisons and in lists of strings. */
function comparedWords(source) {
  const comparisons = source.match(/(?:case|[!=]==) '\w+'|\['\w+'(?:, '\w+')+\]/g) ?? []
  return comparisons.flatMap((text) => text.match(/(?<=')[a-z][a-z0-9_]*(?=')/g) ?? [])
}

const documentedWords = (syntax) => syntax.replace(/#.*/g, '').match(/\b[a-z][a-z0-9_]*\b/g) ?? []
const sortedSet = (words, except) => [...new Set(words)].filter((word) => !except.includes(word)).sort()

it('checks every plugin that has no table of properties', () => {
  const selfParsed = pluginRegistry.filter(({ properties }) => properties === undefined).map(({ name }) => name)
  expect(selfParsed.sort()).toEqual(Object.keys(parsers).sort())
})

it.each(Object.entries(parsers))('the syntax of %s has exactly the keywords of its parser', (name, parser) => {
  const read = (file) => sources[`./${file}`]
  const { syntax } = pluginRegistry.find((plugin) => plugin.name === name)
  expect(sortedSet(documentedWords(`${syntax}\n${pluginExamples[name].syntax}`), [name])).toEqual(
    sortedSet(parser.files.map(read).flatMap(comparedWords), parser.otherStrings),
  )
})
