import { expect, it } from 'vitest'
import { runInOrder } from './run-in-order.mjs'
import { planStages } from './stages.mjs'

it('puts every file into one stage, and an unknown kernel test among those that run one at a time', () => {
  const unit = ['packages/a/src/pure.test.ts', 'packages/a/src/clock.test.ts', 'test/a.test.ts']
  const kernel = ['new', 'ingress/a', 'proxy/trouble', 'ingress/reload', 'packages/a'].map(
    (name) => `test/${name}.kernel.ts`,
  )
  const stages = planStages({ unit, kernel }, (file) => (file.includes('clock') ? 'vi.useFakeTimers()' : ''), 2)
  expect(stages.map(({ name, maxWorkers, include }) => [name, maxWorkers, ...include])).toEqual([
    ['libraries', 2, unit[0]],
    ['unit', 2, unit[2], unit[1]],
    ['packages', 1, kernel[4]],
    ['namespaces', 2, kernel[2], kernel[1]],
    ['loopback', 1, kernel[0]],
    ['alone', 1, kernel[3]],
  ])
})

it('runs jobs up to the limit, and each after those it names', async () => {
  const events = []
  const job = (name, ...after) => ({
    name,
    after,
    async run() {
      events.push(`+${name}`)
      await new Promise(setImmediate)
      events.push(`-${name}`)
    },
  })
  await runInOrder([job('a', 'b', 'c'), job('b', 'absent'), job('c'), job('d')], 2)
  expect(events.join(' ')).toBe('+b +c -b +d -c +a -d -a')
  await expect(runInOrder([job('a', 'b'), job('b', 'a')], 2)).rejects.toThrow('wait for each other: a, b')
})
