// Checks that regular expressions match as in Go, and fail to compile with Go's messages.

import { describe, expect, it } from 'vitest'
import { compileGoRegexp } from './go-regexp.ts'

describe('compileGoRegexp', () => {
  it.each([
    ['^(?P<host>[a-z]+)[.]example[.]$', 'tea.example.', ['tea.example.', 'tea']],
    ['^[\\pL\\d]+$', 'ab1', ['ab1']],
    ['^a(?i)b$', 'AB', []],
    ['(?i:a)b', 'AB', []],
    ['(?U)^(.+)\\.', 'a.b.', ['a.', 'a']],
    ['^[[:^digit:]]+$', 'ab', ['ab']],
    ['^\\pL+\\-x$', 'a-x', ['a-x']],
    ['^\\141$', 'a', ['a']],
    ['[\\w-.]+', 'a-b.c', ['a-b.c']],
    ['^*\\.corp', 'a.corp', ['.corp']],
    // A backtracking engine would never finish this one.
    ['^([a-z0-9]+-?)+\\.corp\\.$', `${'a'.repeat(63)}.test.corp.`, []],
    ['(?i)TEA', 'tea', ['tea']],
    ['\\Atea\\z', 'tea', ['tea']],
    ['[[:alpha:]]+[[:digit:]]', 'tea5', ['tea5']],
    ['[]a]+', ']a', [']a']],
    ['\\Qa.b\\E+', 'a.bb', ['a.bb']],
    ['a{2,3}', 'aaaa', ['aaa']],
    ['a{', 'a{', ['a{']],
    ['\\x61\\x{62}', 'ab', ['ab']],
    ['(?:a|b)c', 'bc', ['bc']],
    ['^ip-(?P<a>[0-9]*)-(?P<b>[0-9]*)', 'ip-10-9.', ['ip-10-9', '10', '9']],
  ])('matches the pattern %s against %s as Go does', (pattern, text, groups) => {
    const compiled = compileGoRegexp(pattern)
    if ('error' in compiled) expect.fail(compiled.error)
    expect([...(compiled.exec(text) ?? [])]).toEqual(groups)
  })

  it.each([
    ['(', 'missing closing ): `(`'],
    ['a)', 'unexpected ): `a)`'],
    ['[a', 'missing closing ]: `[a`'],
    ['*a', 'missing argument to repetition operator: `*`'],
    ['a**', 'invalid nested repetition operator: `**`'],
    ['a{1001}', 'invalid repeat count: `{1001}`'],
    ['(?=x)', 'invalid or unsupported Perl syntax: `(?=`'],
    ['(a)\\1', 'invalid escape sequence: `\\1`'],
    ['a\\', 'trailing backslash at end of expression: ``'],
    ['[z-a]', 'invalid character class range: `z-a`'],
  ])('rejects %s with the message of Go', (pattern, message) => {
    expect(compileGoRegexp(pattern)).toEqual({ error: `error parsing regexp: ${message}` })
  })
})
