import { syncBuiltinESMExports } from 'node:module'
import v8 from 'node:v8'
import { expect, it, onTestFinished, vi } from 'vitest'
// Import the modules up front, so that compiling them does not count towards a test's timeout.
import './serve.ts'

let runs = 0

it.each([
  ['--version', 0, 'in place of ingress-nginx'],
  ['--nonsense', 1, 'unknown flag'],
  ['--watch-namespace=a --watch-namespace-selector=b=c', 1, 'mutually exclusive'],
  ['webhook-certificate', 1, 'usage'],
  ['dbg --run-directory /does/not/exist conf', 1, 'failed to reach the controller'],
])('ingress-ts %s exits with %i', async (line, status, message) => {
  const { argv } = process
  vi.spyOn(v8, 'setFlagsFromString').mockReturnValue()
  vi.spyOn(process, 'on').mockReturnThis()
  const output = [process.stdout, process.stderr].map((stream) => vi.spyOn(stream, 'write').mockReturnValue(true))
  // Without POD_NAME, the test cannot start a real controller by accident.
  vi.stubEnv('POD_NAME', undefined)
  syncBuiltinESMExports()
  onTestFinished(() => {
    vi.restoreAllMocks().unstubAllEnvs()
    syncBuiltinESMExports()
    Object.assign(process, { argv, exitCode: undefined })
  })
  process.argv = ['node', 'ingress-ts', ...line.split(' ')]
  const entry = `./main.ts?run=${runs++}`
  await import(entry)
  await new Promise(setImmediate)
  const lines = output
    .flatMap(({ mock }) => mock.calls)
    .join('')
    .trim()
    .split('\n')
  expect([process.exitCode, lines]).toEqual([status, [expect.stringContaining(message)]])
})
