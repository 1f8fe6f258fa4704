import { expect, it, onTestFinished, vi } from 'vitest'
import { trackPushFailures } from './push-failures.ts'

it('reports a rejected push in an Event and a metric, and retries every 5 s until nginx accepts it', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const [retry, tell, recordPush] = [vi.fn(), vi.fn(), vi.fn()]
  const onResult = trackPushFailures(
    { log: { error: () => {} }, events: { record: tell }, controllerMetrics: { recordPush }, pod: {} },
    retry,
  )
  const retries = [new Error('full'), new Error('full'), undefined].map((error) => {
    for (const kind of ['servers', 'routes']) onResult(kind, error)
    vi.advanceTimersByTime(5000)
    return [retry.mock.calls.length, recordPush.mock.lastCall[1]]
  })
  expect(retries).toEqual([
    [1, false],
    [2, false],
    [2, true],
  ])
  expect(tell.mock.calls.map(([{ type, reason }]) => `${type} ${reason}`)).toEqual(Array(4).fill('Warning PushFailed'))
})
