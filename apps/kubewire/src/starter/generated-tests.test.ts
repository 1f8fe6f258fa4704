import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { updateTests } from './generated-tests.ts'

const update = (urls, text) =>
  updateTests('a', { connections: urls.map((to) => ({ to })), requireLogin: [] }, text)?.text
const urlsIn = (text, key = 'connections') => parse(text)[key].map(({ to }) => to)
const generatedLine = (url) => update([url]).split('connections:\n')[1]
const conflict = (ours, theirs, base = '') => `<<<<<<< HEAD\n${ours}${base}=======\n${theirs}>>>>>>> main\n`

it('inserts an assertion beside those of its URL', () => {
  expect(urlsIn(update(['a0', 'a1', 'a3', 'b1'], update(['a1', 'a2', 'b1'])))).toEqual(['a0', 'a1', 'a3', 'b1'])
})

it.each(['', '||||||| base\n  - to: old\n'])(
  'keeps the handwritten lines of both sides of a conflict with the base %j',
  (base) => {
    const ours = `${generatedLine('stale')}  - to: ours\n`
    const theirs = `${generatedLine('b')}  # Why.\n  - to: theirs\nisolated:\n- to: db\n`
    const text = update(['a', 'b'], update(['a']) + conflict(ours, theirs, base))
    expect([urlsIn(text), urlsIn(text, 'isolated')]).toEqual([['a', 'b', 'ours', 'theirs'], ['db']])
    expect(text).toContain('  # Why.\n  - to: theirs\n')
  },
)

it('keeps a line that git found in both assertions of a conflict in each', () => {
  const text = update([], `${update(['a'])}${conflict('  - to: b\n', '  - to: c\n')}    from: x\n`)
  expect(parse(text).connections).toEqual([
    { to: 'b', from: 'x' },
    { to: 'c', from: 'x' },
  ])
})

it('does not choose between two values of a setting, but keeps one that only one side has', () => {
  expect(update(['a'], update(['a']) + conflict('complete: true\n', 'complete: false\n'))).toBeUndefined()
  expect(update(['a'], update(['a']) + conflict(generatedLine('b'), 'complete: true\n'))).toContain('complete: true')
})

it('names the generated denials and logins that it drops', () => {
  const connections = [{ to: 'a', expect: { verdict: 'fails' } }, { to: 'b' }]
  const { text } = updateTests('a', { connections, requireLogin: [{ to: 'c' }] }, undefined)
  expect(updateTests('a', { connections: [], requireLogin: [] }, text).dropped).toEqual([
    'connections {to: a, expect: {verdict: fails}}',
    'requireLogin {to: c}',
  ])
})
