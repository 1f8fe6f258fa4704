import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { inferMainController } from '../fixtures/main-controller.ts'
import { ingress } from '../fixtures/objects.ts'
import { toInput } from '../input/to-input.ts'

const objectsOf = (host) => [
  ingress('a', ['/ Prefix a'], {}, { host }),
  ingress('b', ['/ Prefix b'], {}, { host: 'b.test', ingressClassName: 'second' }),
  ingress('c', ['/ Prefix c'], {}, { host: 'c.test', ingressClassName: undefined }),
]
const hostsOf = ({ translation }) => translation.value.servers.map(({ host }) => host)

it('translates an input once for equal options', () => {
  const input = toInput(objectsOf('a.test'))
  expect(inferMainController(input, { ingressClass: 'second' })).toBe(
    inferMainController(input, { ingressClass: 'second' }),
  )
})

it('gives what a new translation gives, while the input and the options change', async () => {
  const inputs = ['a.test', 'z.test'].map((host) => toInput(objectsOf(host)))
  const options = {}
  const changes = fc.record({ ingressClass: fc.constantFrom('nginx', 'second'), watchWithoutClass: fc.boolean() })
  const property = fc.property(fc.constantFrom(...inputs), changes, (input, change) => {
    Object.assign(options, change)
    expect(hostsOf(inferMainController(input, options))).toEqual(hostsOf(inferMainController({ ...input }, change)))
  })
  await fc.assert(property, { seed: 1, numRuns: 30 })
})
