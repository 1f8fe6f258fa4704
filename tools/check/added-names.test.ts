import { expect, it } from 'vitest'
import { addedNames } from './added-names.ts'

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
