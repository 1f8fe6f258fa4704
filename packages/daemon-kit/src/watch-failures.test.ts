import { WatchError } from '@kubewire/informer'
import { expect, it, vi } from 'vitest'
import { reportWatchFailures } from './watch-failures.ts'

const refused = new WatchError({ code: 'INF_CONNECT', step: 'list', message: 'connection refused' })
const forbidden = new WatchError({ code: 'INF_FORBIDDEN', step: 'watch', message: '403' })

it('logs each cause once, and again only after a watch has opened', async () => {
  const lines = []
  const watch = vi.fn().mockRejectedValueOnce(forbidden).mockResolvedValue([])
  const { source, onError } = reportWatchFailures(
    { list: async () => ({}), watch },
    { failed: ({ message }) => lines.push(message), recovered: () => lines.push('recovered') },
  )
  for (const error of [refused, refused, forbidden]) onError(error)
  await source.list()
  await source.watch().catch(onError)
  await source.watch()
  await source.watch()
  onError(refused)
  expect(lines).toEqual(['connection refused', '403', 'recovered', 'connection refused'])
})

it('logs neither a failure nor a recovery after a 410', async () => {
  const log = vi.fn()
  const { source, onError } = reportWatchFailures({ watch: async () => [] }, { failed: log, recovered: log })
  onError(new WatchError({ code: 'INF_EXPIRED', step: 'watch', message: '410 too old resource version' }))
  await source.watch()
  expect(log).not.toHaveBeenCalled()
})
