// Directives that CoreDNS accepts or rejects, recorded from the real program. Kubewire must give the same messages,
// apart from the "did you mean" hint that it adds.

// biome-ignore lint/style/noRestrictedImports: the package reads no files, its recorded data is one.
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { printCorefileProblem } from '../corefile/corefile-problem.ts'
import { noSurroundings } from '../corefile/parse.ts'
import { serverPlans } from './server-plans.ts'

const recorded = readFileSync(new URL('./testdata/refusals.txt', import.meta.url), 'utf8')
const rows = recorded
  .split('\n\n')
  .slice(1)
  .map((text) => text.trim().split('\n=> ') as [directive: string, said: string])

describe('a directive recorded from CoreDNS', () => {
  it('is one of more than 500 recorded cases', () => {
    expect(rows.length).toBeGreaterThan(500)
  })

  it.each(rows)('%j gives the same result: %s', (directive, said) => {
    const text = `.:1053 {\n${directive}\n}\n`
    const options = { fileName: 'Corefile', root: '', defaultPort: 53, surroundings: noSurroundings }
    const problems = serverPlans(text, options).problems.map(printCorefileProblem)
    const withoutHints = problems.map((problem) => problem.replace(/, did you mean '[^']*'\?/, ''))
    // CoreDNS stops at its first problem, while Kubewire reports all of them.
    expect(withoutHints.slice(0, 1)).toEqual(said === 'accepted' ? [] : [said])
  })
})

describe('the message of a Corefile problem', () => {
  it.each([
    ['control characters escaped', '"a\u0007\u001bb"', "Unknown directive 'a\\u0007\\u001bb'"],
    ['long tokens truncated', `x${'y'.repeat(200)}`, `Unknown directive 'x${'y'.repeat(79)}…'`],
  ])('has %s', (_name, word, shown) => {
    const options = { fileName: 'Corefile', root: '', defaultPort: 53, surroundings: noSurroundings }
    const [problem] = serverPlans(`.:1053 {\n${word}\n}\n`, options).problems
    expect(problem?.message).toContain(shown)
  })
})
