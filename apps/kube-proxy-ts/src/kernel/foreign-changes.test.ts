import { fakeClock } from '@kubewire/daemon-kit'
import { expect, it } from 'vitest'
import { watchForeignChanges } from './foreign-changes.ts'

it('audits once per period, reports differences, and continues after an audit fails', async () => {
  const clock = fakeClock()
  const told: string[] = []
  const answers = [undefined, 'nat KUBE-SVC-X: the chain is missing', new Error('the lock is held'), undefined]
  const stop = new AbortController()
  const watching = watchForeignChanges({
    audit: async () => {
      const answer = answers.shift()
      if (answer instanceof Error) throw answer
      return answer
    },
    periodMs: 30_000,
    clock,
    signal: stop.signal,
    onDifference: (what) => told.push(what),
    onProblem: (message) => told.push(message),
  })
  await clock.advance(29_999)
  expect(answers).toHaveLength(4)
  await clock.advance(90_001)
  expect(answers).toHaveLength(0)
  expect(told).toEqual([
    'nat KUBE-SVC-X: the chain is missing',
    'Failed to audit the installed rules; retrying later: the lock is held',
  ])
  stop.abort()
  await watching
})
