// Tests polling on the real event loop.

import { describe, expect, it, onTestFinished } from 'vitest'
import { linux, loadLibc, openSocket } from './libc.ts'

/** Calls back in every turn of the event loop, because a TCP socket without a connection is always ready. */
function poll(callback) {
  const libc = loadLibc()
  const fd = openSocket(libc, 4, linux.SOCK_STREAM)
  const stop = libc.onReadable(fd, () => callback(stop))
  onTestFinished(() => {
    stop()
    libc.close(fd)
  })
}

describe.runIf(process.platform === 'linux')('a poll callback', () => {
  it('has its promises run before the next turn of the event loop', async () => {
    let turns = 0
    const { promise, resolve } = Promise.withResolvers()
    poll(() => {
      turns += 1
      queueMicrotask(() => resolve(turns))
    })
    expect(await promise).toBe(1)
  })

  it('can stop its own poll and throw, which raises an uncaught exception', async () => {
    const { promise, resolve } = Promise.withResolvers()
    process.setUncaughtExceptionCaptureCallback(resolve)
    onTestFinished(() => process.setUncaughtExceptionCaptureCallback(null))
    poll((stop) => {
      stop()
      JSON.parse('{')
    })
    expect(await promise).toBeInstanceOf(SyntaxError)
  })
})
