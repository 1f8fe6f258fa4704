// Checks when a streamed list gives up waiting for the bookmark that marks its end.

import { expect, it, onTestFinished } from 'vitest'
import { readWatchFrames } from '../client/http/read-frames.ts'
import { Services } from '../resources.ts'
import { fakeClock, settle } from '../testing/fake-clock.ts'
import { createFrameQueue, type FrameQueue } from '../testing/frame-queue.ts'
import { runWatch } from './run-watch.ts'

const endAnnotations = { 'k8s.io/initial-events-end': 'true' }

/** Opens a streamed list. `send` takes events such as `ADDED web`, and the transform filters out the name `hidden`. */
async function openStream(options = {}) {
  const clock = fakeClock()
  const resource = { ...Services, transform: (object) => (object.metadata.name === 'hidden' ? undefined : object) }
  const seen = { lists: 0, hasSynced: false, errors: [] }
  let lines: FrameQueue<Buffer>
  const source = {
    list: async () => {
      seen.lists++
      return { items: [], resourceVersion: '900' }
    },
    watch: async (_, signal) => {
      lines = createFrameQueue(signal)
      return readWatchFrames(lines.frames(), resource, {})
    },
  }
  const watch = runWatch(
    source,
    { clock, random: () => 0, ...options },
    {
      onEvent: ({ type }) => Object.assign(seen, type === 'initDone' && { hasSynced: true }),
      onError: ({ code }) => seen.errors.push(code),
    },
  )
  onTestFinished(() => watch.close())
  await settle()
  let version = 0
  const send = async (events, pauseMs) => {
    for (const [type, name] of events.map((event) => event.split(' '))) {
      const metadata = {
        name,
        resourceVersion: String(++version),
        ...(name === 'end' && { annotations: endAnnotations }),
      }
      lines.push(Buffer.from(`${JSON.stringify({ type, object: { apiVersion: 'v1', kind: 'Service', metadata } })}\n`))
      await settle()
      await clock.advance(pauseMs)
    }
  }
  return { seen, send }
}

const changes = ['MODIFIED web', 'DELETED web', 'BOOKMARK', 'MODIFIED hidden', 'DELETED hidden']

it.each(changes.flatMap((change) => [change, 'ADDED web'].map((next) => [change, next])))(
  'lists 10 s after the first %s, although %s follows every 2 s',
  async (change, next) => {
    const { seen, send } = await openStream()
    await send(['ADDED web', change, next, next, next], 2000)
    expect(seen.lists).toBe(0)
    await send([next], 2000)
    expect(seen).toEqual({ lists: 1, hasSynced: true, errors: [] })
  },
)

it.each(changes)('notices a %s in the same burst as the initial objects', async (change) => {
  const { seen, send } = await openStream()
  await send(['ADDED web', change], 0)
  await send(Array(5).fill('ADDED web'), 2000)
  expect(seen.lists).toBe(1)
})

it.each(['ADDED web', 'ADDED hidden'])('completes a stream of %s that takes four minutes', async (event) => {
  const { seen, send } = await openStream()
  await send([...Array(30).fill(event), 'BOOKMARK end'], 8000)
  expect(seen).toEqual({ lists: 0, hasSynced: true, errors: [] })
})

it.each(changes)('completes a stream whose end follows a %s, and then keeps watching', async (change) => {
  const { seen, send } = await openStream()
  await send(['ADDED web', change, 'BOOKMARK end', ...Array(20).fill(change)], 8000)
  expect(seen).toEqual({ lists: 0, hasSynced: true, errors: [] })
})

it("reports the missing end, and never lists, with initialList: 'streaming'", async () => {
  const { seen, send } = await openStream({ initialList: 'streaming' })
  await send(Array(40).fill('MODIFIED web'), 8000)
  expect(seen).toEqual({ lists: 0, hasSynced: false, errors: ['INF_IDLE'] })
})
