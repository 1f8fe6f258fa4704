import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { compilePattern, mayHitMatchLimit } from '../language/values/pattern.ts'
import { matchLocation } from './match-location.ts'
import { unsupportedRegexSteps } from './unknown-patterns.ts'

const patterns = ['^/a', '^/A+b$', '^/(a+)+b', '^/(a|aa)+$', '^/(?R)a']
const locations = fc.array(fc.tuple(fc.constantFrom('~', '~*'), fc.constantFrom(...patterns)), { maxLength: 5 })
const path = fc.tuple(fc.constantFrom('a', 'A', 'c'), fc.constantFrom(1, 2, 90)).map(([one, n]) => `/${one.repeat(n)}b`)

it('a block gives each path the result of compiling its regexes anew', async () => {
  await fc.assert(
    fc.property(locations, fc.array(path), (all, paths) => {
      const children = all.map((args) => ({ name: 'location', args, children: [] }))
      const block = { name: 'server', args: [], children }
      for (const uri of paths) {
        const regexOf = ({ args }) => compilePattern(args[1], args[0] === '~*')
        const unknown = children.filter((one) => !regexOf(one) || mayHitMatchLimit(one.args[1], uri))
        expect(unsupportedRegexSteps(block, uri).map(({ node }) => node)).toEqual(unknown)
        expect(matchLocation(children, uri)?.blocks[0]).toBe(children.find((one) => regexOf(one)?.test(uri)))
      }
    }),
  )
})
