import { expect, it } from 'vitest'
import { watchDirectories } from './follow-directories.ts'

function follow() {
  const state = { directories: ['a', 'gone'], watches: new Map(), timers: new Set(), reads: 0 }
  const followed = watchDirectories({
    pollMs: 2000,
    settleMs: 50,
    read: async () => ({ value: undefined, directories: state.directories }),
    onRead: () => state.reads++,
    watch(directory, onChange) {
      if (directory === 'gone') throw new Error('ENOENT')
      const watch = {
        onChange,
        close: () => state.watches.delete(directory),
        on: (_, fail) => Object.assign(watch, { fail }),
      }
      state.watches.set(directory, watch)
      return watch
    },
    schedule(run, delayMs) {
      const timer = { run, delayMs }
      state.timers.add(timer)
      return () => state.timers.delete(timer)
    },
  })
  const delays = () => [...state.timers].map(({ delayMs }) => delayMs)
  const fire = () => [...state.timers][0].run()
  return { ...followed, state, delays, fire }
}

it('reads soon after a change, and further changes do not put that off', async () => {
  const { firstRead, state, delays } = follow()
  await firstRead
  expect(delays()).toEqual([2000])
  state.watches.get('a').onChange()
  const [timer] = state.timers
  state.watches.get('a').onChange()
  expect([delays(), state.timers.has(timer)]).toEqual([[50], true])
})

it('reads again after a change during a read', async () => {
  const { firstRead, state, delays, fire } = follow()
  await firstRead
  fire()
  state.watches.get('a').onChange()
  await expect.poll(delays).toEqual([50])
})

it('follows the directories of the last read, and renews a watch that failed', async () => {
  const { firstRead, state, fire } = follow()
  await firstRead
  state.watches.get('a').fail()
  state.directories = ['a', 'b']
  fire()
  await expect.poll(() => [...state.watches.keys()]).toEqual(['a', 'b'])
  state.directories = ['b']
  fire()
  await expect.poll(() => [...state.watches.keys()]).toEqual(['b'])
})

it('leaves nothing behind when it is closed during a read', async () => {
  const { firstRead, close, state } = follow()
  close()
  await firstRead
  expect([state.reads, state.timers.size, state.watches.size]).toEqual([0, 0, 0])
})
