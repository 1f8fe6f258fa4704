import { ingress } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { findInvalidIngresses, withUnknownVariableRetry } from './isolate.ts'

const key = 'nginx.ingress.kubernetes.io/configuration-snippet'
const withSnippets = (snippets) => snippets.map((text, at) => ingress(`shop/i${at}`, {}, { [key]: text }))
const snippetOf = (one) => one.metadata.annotations[key]

it.each([
  ['the same error', () => 'bad', 70],
  ['different errors', (at) => `bad${at}`, 170],
])('finds 100 invalid Ingresses among 1,000 with %s in few tests', async (_, nameOf, mostTests) => {
  const all = withSnippets(Array.from({ length: 1000 }, (_, at) => (at % 10 === 0 ? `${nameOf(at)} on;` : 'gzip on;')))
  let tests = 0
  const invalid = await findInvalidIngresses(all, async (batch) => {
    tests++
    const statement = batch.map(snippetOf).find((text) => text.startsWith('bad'))
    return statement && { statement, message: `unknown directive "${statement.split(' ')[0]}"` }
  })
  expect(all.map((one) => invalid.has(one))).toEqual(all.map((_, at) => at % 10 === 0))
  expect(tests).toBeLessThan(mostTests)
})

it('does not report an Ingress that uses a variable which another Ingress defines', async () => {
  const [reader, provider] = withSnippets(['add_header A $team;', 'set $team a;'])
  const test = async (batch) => (batch.includes(provider) ? undefined : { message: 'unknown "team" variable' })
  expect((await findInvalidIngresses([reader], withUnknownVariableRetry([reader, provider], test))).size).toBe(0)
  expect((await findInvalidIngresses([reader], withUnknownVariableRetry([reader], test))).size).toBe(1)
})
