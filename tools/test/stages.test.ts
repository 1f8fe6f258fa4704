import { existsSync } from 'node:fs'
import { expect, it } from 'vitest'
import { mainJobs } from './quick-run.mjs'
import { filesToRepeat, repeatable } from './repeatable.mjs'
import { runInOrder } from './run-in-order.mjs'
import { describePassed, planStages } from './stages.mjs'

const unit = ['packages/a/src/pure.test.ts', 'packages/a/src/mocked.test.ts', 'test/a.test.ts']
const kernel = ['new', 'ingress/a', 'proxy/trouble', 'ingress/reload', 'packages/a'].map(
  (name) => `test/${name}.kernel.ts`,
)
const read = (file) => (file.includes('mocked') ? "vi.mock('./clock.ts')" : 'vi.useFakeTimers()')

it('puts every file into one stage', () => {
  const stages = planStages({ unit, kernel }, read, { cores: 2, ownNetwork: true })
  expect(stages.map(({ name, maxWorkers, include }) => [name, maxWorkers, ...include])).toEqual([
    ['unit', 2, unit[2], unit[0]],
    ['isolated', 1, unit[1]],
    ['packages', 1, kernel[4]],
    ['kernel', 4, kernel[2], kernel[1], kernel[0]],
    ['timed', 2, kernel[3]],
  ])
})

it('starts the unit stage after the checks, except in the quick run', () => {
  const quick = [...mainJobs, 'test/ingress/lua-access.kernel.ts', 'test/ingress/lua-and-simulator.kernel.ts']
  const unitStage = (files) => planStages({ unit, kernel: files }, read, { cores: 2, ownNetwork: true })[0]
  expect(unitStage(quick)).toMatchObject({ name: 'unit', maxWorkers: 2, after: ['programs'] })
  const [, , , kernelStage] = planStages({ unit, kernel: quick, hasChecks: true }, read, { cores: 2, ownNetwork: true })
  expect(kernelStage).toMatchObject({ name: 'kernel', after: ['programs'] })
  expect(unitStage(kernel)).toMatchObject({ name: 'unit', maxWorkers: 2, after: ['programs', 'checks'] })
})

it.each([
  [2, ['checks', 'packages'], ['checks', 'unit', 'isolated', 'packages']],
  [4, ['checks'], []],
])('in a full run on %d cores, starts the unit stage after %j, and the kernel stage after %j', (cores, ...before) => {
  const many = Array.from({ length: 20 }, (_, index) => `test/${index}.kernel.ts`)
  const stages = planStages({ unit, kernel: many, hasChecks: true }, read, { cores, ownNetwork: true })
  const after = ['unit', 'kernel'].map((name) => stages.find((stage) => stage.name === name).after)
  expect(after).toEqual(before.map((names) => ['programs', ...names]))
})

it('runs the tests of the packages in parallel if the checks have packed the tarballs', () => {
  const stages = planStages({ unit, kernel, hasChecks: true }, read, { cores: 2, ownNetwork: true })
  expect(stages.find(({ name }) => name === 'packages')).toMatchObject({ maxWorkers: 2, after: ['programs', 'checks'] })
})

it('runs kernel tests one at a time where they share a network', () => {
  const stages = planStages({ unit, kernel }, read, { cores: 8, ownNetwork: false })
  expect(stages.find(({ name }) => name === 'kernel')).toMatchObject({ maxWorkers: 1, ownNetwork: false })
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

it('repeats a failed file only if it is on the list', () => {
  const [listed] = repeatable.keys()
  const result = (file, failed) => ({ file, failed })
  expect(filesToRepeat([result(listed, 1), result(kernel[1], 1), result(unit[0], 1)])).toEqual([listed])
  expect(filesToRepeat([result(listed, 0)])).toEqual([])
})

it.each([...repeatable.keys()])('%s may be repeated: it exists, and only installs packages', (file) => {
  expect(file).toMatch(/^test\/packages\/.*\.kernel\.ts$/)
  expect(existsSync(file)).toBe(true)
})

it('calls a stage ok only if nothing in it was skipped', () => {
  expect(describePassed([{ passed: 2, skipped: 0 }])).toBe('ok')
  expect(
    describePassed([
      { passed: 2, skipped: 0 },
      { passed: 0, skipped: 9 },
    ]),
  ).toBe('2 passed, 9 skipped')
})
