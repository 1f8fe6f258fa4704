import { expect, it } from 'vitest'
import { addedNames, namesInUpgradeSteps, removedNames } from './changed-names.ts'

it.each([
  ['nothing for the same names', ['Options.tls.ca'], ['Options.tls.ca'], []],
  ['nothing for a name whose members are listed elsewhere now', ['Options.tls.ca'], ['Options.tls'], []],
  ['a new member', ['Options.tls.ca'], ['Options.tls.ca', 'Options.tls.key'], ['Options.tls.key']],
  ['a new export without its members', [], ['connect.(0).path', 'connect.().close'], ['connect']],
  ['a new flag that extends an old one', ['--port'], ['--port', '--ports'], ['--ports']],
  ['a new JSON field', ['.hops[].stage'], ['.hops[].doubt', '.hops[].stage'], ['.hops[].doubt']],
])('lists %s', (_title, released, offered, added) => {
  expect(addedNames(released, offered)).toEqual(added)
})

it.each([
  ['nothing for a name that exists', ['Options.tls'], ['Options', 'Options.tls'], []],
  ['an export without its members', ['Options.tls.ca', 'Options.port'], [], ['Options']],
  ["a member of a function's argument", ['connect.(0).context'], ['connect', 'connect.(0)'], ['connect.context']],
  ['an argument', ['connect.(1).context'], ['connect'], ['connect.(1)']],
  ['a flag', ['--port'], ['--ports'], ['--port']],
  ['a JSON field', ['.hops[].stage'], ['.hops[]'], ['hops.stage']],
])('lists as removed %s', (_title, released, existing, removed) => {
  expect(removedNames(released, (name) => existing.includes(name))).toEqual(removed)
})

it("takes the names of one version's upgrade steps, and not those of an earlier version", () => {
  const page = '# Upgrading\n\n## Unreleased\n\n`--port`\n\n### Libraries\n\n`connect`\n\n## 0.8.0\n\n`Options`\n'
  expect([...namesInUpgradeSteps(page, 'Unreleased')]).toEqual(['--port', 'connect'])
  expect([...namesInUpgradeSteps(page, '0.9.0')]).toEqual([])
})
