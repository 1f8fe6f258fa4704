import { expect, test } from 'vitest'
import { diffEffects, type ObservedEffect } from './effect.ts'
import { printChanges } from './print-changes.ts'

const before = [
  { subject: 'tea', question: 'A', answer: '10.96.4.4' },
  { subject: 'tea', question: 'SRV', answer: 'same' },
  { subject: 'milk', question: 'A', answer: '10.96.4.5' },
]
const after = [
  { subject: 'tea', question: 'SRV', answer: 'same' },
  { subject: 'tea', question: 'A', answer: '10.96.4.9 | x' },
  { subject: 'cup', question: 'A', answer: '10.96.4.6' },
]
const changes = diffEffects(before, after)

test('only answers that differ are differences, whatever the order', () => {
  expect(changes).toEqual([
    { subject: 'cup', question: 'A', after: '10.96.4.6' },
    { subject: 'milk', question: 'A', before: '10.96.4.5' },
    { subject: 'tea', question: 'A', before: '10.96.4.4', after: '10.96.4.9 | x' },
  ])
  expect(diffEffects(before, [...before].reverse())).toEqual([])
})

test('a default is no difference to another default or to nothing, and is said where it is one', () => {
  const timeout = { subject: 'host', question: 'timeout' }
  const usual = { ...timeout, answer: '60', isDefault: true }
  expect(diffEffects([usual], [{ ...usual, answer: '90' }])).toEqual([])
  expect(diffEffects([], [usual])).toEqual([])
  expect(diffEffects([usual], [{ ...timeout, answer: '120', findCauses: () => ['Ingress a x'] }])).toEqual([
    { ...timeout, before: '60 (the default)', after: '120', because: ['Ingress a x'] },
  ])
})

test('what differs alike in several places is told once', () => {
  const found = ['/b', '/a', '/c'].map((subjectPart) => ({
    subject: 'host',
    subjectPart,
    question: 'q',
    answer: subjectPart === '/c' ? '2' : '1',
  }))
  expect(diffEffects([], found)).toEqual([
    { subject: 'host', question: '/a, /b: q', after: '1' },
    { subject: 'host', question: '/c: q', after: '2' },
  ])
})

test('text groups by subject', () => {
  expect(printChanges(changes, 'text')).toBe(
    'cup\n  A\n  + 10.96.4.6\nmilk\n  A\n  - 10.96.4.5\ntea\n  A\n  - 10.96.4.4\n  + 10.96.4.9 | x\n',
  )
  expect(printChanges([], 'text')).toBe('')
})

test('Markdown is a table, in which nothing breaks a cell', () => {
  expect(printChanges(changes, 'markdown').split('\n')[4]).toBe('| tea | A | 10.96.4.4 | 10.96.4.9 \\| x |')
  expect(printChanges([], 'markdown')).toBe('No difference.\n')
})

test('a family that is switched on is one line, its cause first; one that changes is told part by part', () => {
  const part = (name: string, answer: string): ObservedEffect => ({
    subject: 'host a',
    subjectPart: '/',
    settingGroup: 'cors',
    question: `cors.${name}`,
    answer,
    findCauses: () => ['Ingress a enable-cors'],
  })
  const on = [part('origins', '*'), part('methods', 'GET, PUT')]
  expect(printChanges(diffEffects([], on), 'text')).toBe(
    'host a\n  Ingress a enable-cors: /: cors\n  + origins *, methods GET, PUT\n',
  )
  expect(printChanges(diffEffects(on, []), 'text')).toContain('  - origins *, methods GET, PUT\n')
  expect(diffEffects(on, [part('origins', 'b'), part('methods', 'GET')]).map(({ question }) => question)).toEqual([
    '/: cors.methods',
    '/: cors.origins',
  ])
})

test.each([
  ['another family', { settingGroup: 'auth', question: 'auth.url' }],
  ['another host', { subject: 'host b' }],
  ['another path', { subjectPart: '/b' }],
  ['another cause', { findCauses: () => ['Ingress b'] }],
])('a part of %s is not folded into a family', (_, other) => {
  const part = { subject: 'host a', subjectPart: '/', settingGroup: 'cors', question: 'cors.origins', answer: '*' }
  const second = { ...part, question: 'cors.methods', ...other }
  expect(diffEffects([], [part, second]).map(({ question }) => question)).toEqual(
    expect.arrayContaining(['/: cors.origins', `${second.subjectPart}: ${second.question}`]),
  )
})

test('a part that comes is not folded with one that goes', () => {
  const part = (question) => [{ subject: 'host', settingGroup: 'auth', question, answer: 'x' }]
  expect(diffEffects(part('auth.a'), part('auth.b'))).toStrictEqual([
    { subject: 'host', question: 'auth.a', before: 'x' },
    { subject: 'host', question: 'auth.b', after: 'x' },
  ])
})

test('the causes of both sides are named, each once', () => {
  const caused = (answer, ...causes) => [{ subject: 'host', question: 'q', answer, findCauses: () => causes }]
  expect(printChanges(diffEffects(caused('1', 'a', 'b'), caused('2', 'b', 'c')), 'text')).toContain('  a; b; c: q\n')
})

test.each([
  ['Ingress a/b /x', 'Ingress a/b /x: TLS'],
  ['Ingress a/b /y', 'Ingress a/b /y: /x: TLS'],
])('text names the path of %s once', (rule, line) => {
  expect(printChanges([{ subject: 'host', question: '/x: TLS', because: [rule] }], 'text')).toBe(`host\n  ${line}\n`)
})

test('text names a subject once, and shows the command under its change', () => {
  const first = { subject: 'host', question: 'a', after: '1', curl: 'curl a' }
  expect(printChanges([first, { subject: 'host', question: 'b', before: '2' }], 'text')).toBe(
    'host\n  a\n  + 1\n    curl a\n  b\n  - 2\n',
  )
})

test('Markdown has a row for each change, with its command, and then what was not compared', () => {
  const rows = [
    { subject: 'a', question: 'q', after: '1', curl: 'curl a' },
    { subject: 'b', question: 'q', before: '2' },
  ]
  expect(printChanges(rows, 'markdown', ['charts'])).toBe(
    '| subject | what | before | after |\n| --- | --- | --- | --- |\n| a | q: curl a | – | 1 |\n| b | q | 2 | – |\n\nNot compared:\n\n- charts\n',
  )
  expect(printChanges([], 'markdown', ['charts'])).toMatch(/^No difference in what was compared/)
})

test('JSON is the list of changes', () => {
  expect(JSON.parse(printChanges(changes, 'json'))).toEqual(changes)
})
