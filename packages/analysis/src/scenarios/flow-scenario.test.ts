import { expect, it } from 'vitest'
import { deployment, object } from '../fixtures/objects.ts'
import { toInput } from '../input/to-input.ts'
import { resolveFlowScenario } from './flow-scenario.ts'

const labels = { app: 'api' }
const input = toInput([
  deployment('shop/api', { labels }),
  object('v1 Service', 'shop/api', { selector: labels, ports: [{ port: 80 }] }),
])

function doubtsAbout(expected) {
  const to = { ip: '{{service/shop/api}}', port: 81, protocol: 'TCP' }
  const flows = [{ from: { kind: 'node', ip: '10.0.0.1' }, to, expect: expected }]
  const { doubts } = resolveFlowScenario({ config: {}, flows, steps: [{ flows }] }, { input, isComplete: false })
  return [...doubts.values()].flat().map(({ what }) => what)
}

it.each(['{{endpoints/shop/api:81}}', '{{endpoints/shop/typo}}'])('a flow to the empty %s is undecided', (target) => {
  expect(doubtsAbout({ dnat: [target] })).toEqual(Array(2).fill(`${target} has no ready endpoint`))
})

it.each([
  { dnat: [] },
  { dnat: ['{{endpoints/shop/api}}'] },
  { verdict: 'reject', dnat: ['{{endpoints/shop/api:81}}'] },
])('a flow that expects %j is decided', (expected) => expect(doubtsAbout(expected)).toEqual([]))
