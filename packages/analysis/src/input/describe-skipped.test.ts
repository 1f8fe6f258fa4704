import { expect, it } from 'vitest'
import { describeSkipped } from './describe-skipped.ts'

it('counts once what both sides of a diff skip, and explains the first', () => {
  const side = ['a', 'b'].map((name) => ({ name, reason: 'chart', why: 'it is remote' }))
  expect(describeSkipped([...side, ...side])).toEqual(['Helm charts not rendered: 2 (a: it is remote, b)'])
})
