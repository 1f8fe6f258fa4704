import { createMetrics } from '@kubewire/daemon-kit'
import { expect, it } from 'vitest'
import { createSpanQueue } from './span-queue.ts'

it('drops spans before the first sync, and counts them together with those that nginx dropped', async () => {
  const metrics = createMetrics()
  const queue = createSpanQueue({ metrics, labels: {} }, () => undefined)
  queue.consumeBatch([{}, {}])
  queue.countDropped(5)
  await queue.close()
  expect(await metrics.text()).toContain('spans_total{result="dropped"} 7')
})
