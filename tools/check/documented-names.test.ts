import { expect, it } from 'vitest'
import { documentedNames } from './documented-names.ts'

const exports = ['list', 'queryDns', 'Resolver']

it.each([
  ['an import', 'examples/a/main.ts', "import { list, type Resolver } from '@kubewire/dns-core'", ['list', 'Resolver']],
  ['a type in JSDoc', 'examples/a/a.mjs', "/** @type {import('@kubewire/dns-core').Resolver} */", ['Resolver']],
  ['an import from another entry point', 'examples/a/main.ts', "import { list } from '@kubewire/dns-core/cases'", []],
  ['a code span', 'docs/ui.md', 'Call `queryDns(objects)`.', ['queryDns']],
  ['a spread in a code span', 'docs/ui.md', '`f(...queryDns())`', ['queryDns']],
  ['a call in a code block', 'docs/ui.md', '```ts\n// See queryDns(objects).\n```', ['queryDns']],
  ['plain text', 'docs/ui.md', 'Call queryDns.', []],
  ['a member or a path', 'packages/dns-core/README.md', '`store.list` and `src/list`', []],
  ["a single word in the library's README", 'packages/dns-core/README.md', '`list`', ['list']],
  ['a single word on another page', 'docs/ui.md', '`list`', []],
])('%s in %s', (_title, path, text, expected) => {
  expect(documentedNames(new Map([[path, text]]), 'dns-core', exports)).toEqual(expected)
})

it('counts all built-in resources as documented', () => {
  expect(documentedNames(new Map(), 'informer/resources', ['Leases'])).toEqual(['Leases'])
})
