import { fakeClock } from '@kubewire/daemon-kit'
import { expect, it, vi } from 'vitest'
import { createCommitMonitor } from './commit-monitor.ts'

function start(generation) {
  const [kernel, clock, warn] = [{ generation }, fakeClock(), vi.fn()]
  const monitor = createCommitMonitor({ warn }, clock, () => kernel.generation)
  /** Runs a read that takes `seconds`, and calls `act` at the start of each. Returns how and when it ended. */
  const read = async (seconds, act = (_second) => {}) => {
    let outcome: string | undefined
    const list = (signal) => clock.sleep(1000 * seconds, signal).then(() => 'listed')
    void monitor
      .read('nft list', list)
      .catch(({ name }) => name)
      .then((result) => {
        outcome = result
      })
    for (let second = 1; ; second++) {
      act(second)
      await clock.advance(1000)
      if (outcome !== undefined) return `${outcome} in second ${second}`
    }
  }
  return { kernel, clock, warn, monitor, read }
}

it('abandons reads beside one commit a second, and logs that once', async () => {
  const { kernel, warn, read } = start(1)
  for (let i = 0; i < 2; i++) expect(await read(60, () => kernel.generation++)).toBe('AbandonedReadError in second 3')
  expect(warn).toHaveBeenCalledOnce()
})

it('completes a slow read that two commits restart, although a sync waits', async () => {
  const { kernel, monitor, read } = start(1)
  expect(await monitor.sync(() => read(60, (second) => second < 3 && kernel.generation++))).toBe('listed in second 60')
})

it('without a generation, abandons a read only after a sync has waited for 10 s', async () => {
  const { clock, monitor, read } = start(undefined)
  const syncFor = (ms) => (second) => second === 21 && monitor.sync(() => clock.sleep(ms))
  expect(await read(60, syncFor(9000))).toBe('listed in second 60')
  expect(await read(60, syncFor(60_000))).toBe('AbandonedReadError in second 30')
  expect(monitor.epoch()).toBeUndefined()
})

it.each([
  ['only its own commits', 2, 0, true],
  ['a foreign commit during a write', 3, 0, false],
  ['a foreign commit after a write', 2, 1, false],
  ['a foreign commit after a write with an empty transaction', 1, 1, false],
])('after %s, the epoch is right', async (_name, during, after, isSame) => {
  const { kernel, monitor } = start(1)
  const before = monitor.epoch()
  const commit = async () => {
    kernel.generation += during
    monitor.epoch()
  }
  await monitor.write(commit, () => 2)
  kernel.generation += after
  expect(monitor.epoch() === before).toBe(isSame)
})
