import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { createProgramRunner } from './runner.ts'
import { createWorkspace } from './workspace.ts'

it.each([1, 2])('gives each of %i runs its own output, status and environment', (count) => {
  const runner = createProgramRunner(1)
  const waits = Array.from({ length: count }, (_, at) =>
    runner.start('sh', ['-c', `echo $A; echo said >&2; exit ${at}`], { A: at }),
  )
  const exits = waits.toReversed().map((wait) => wait())
  const absent = runner.start('no-such-program', [])()
  runner.close()
  expect(exits.toReversed().map(({ stdout, stderr, failure }) => [stdout, stderr, failure?.code])).toEqual(
    [
      ['0\n', 'said\n', undefined],
      ['1\n', 'said\n', 1],
    ].slice(0, count),
  )
  expect(absent.failure.code).toBe('ENOENT')
})

it('runs programs side by side, and no more than the limit', () => {
  const workspace = createWorkspace()
  onTestFinished(() => workspace.close())
  const runner = createProgramRunner(2)
  const [a, b] = ['a', 'b'].map((name) => join(workspace.createTempDirectory(), name))
  // Each of the first two waits for the other, and the third may only start when one has ended.
  const meet = (own, other) =>
    runner.start('sh', [
      '-c',
      `touch ${own}; timeout 60 sh -c 'until [ -e ${other} ]; do sleep 0.01; done' && touch ${a}.done`,
    ])
  const waits = [meet(a, b), meet(b, a), runner.start('test', ['-e', `${a}.done`])]
  expect(waits.map((wait) => wait().failure)).toEqual([undefined, undefined, undefined])
  runner.close()
})

it('a single program that cannot be started fails with the reason, and has no output', () => {
  const runner = createProgramRunner()
  expect(runner.start('no-such-program', [])()).toEqual({
    stdout: '',
    stderr: '',
    failure: { code: 'ENOENT', message: expect.stringContaining('no-such-program') },
  })
  runner.close()
})

it('a program runs once, however often it is waited for', () => {
  const runner = createProgramRunner()
  const wait = runner.start('sh', ['-c', 'echo $$'])
  expect(wait()).toEqual(wait())
  runner.close()
})
