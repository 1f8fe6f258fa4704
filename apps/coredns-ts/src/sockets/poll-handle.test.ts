// Tests polling on the real event loop.

import { describe, expect, it, onTestFinished } from 'vitest'
import { linux, loadLibc, openSocket } from './libc.ts'

/** Calls back once. A TCP socket without a connection is always ready. */
function pollOnce(callback) {
  const libc = loadLibc()
  const fd = openSocket(libc, 4, linux.SOCK_STREAM)
  onTestFinished(() => void libc.close(fd))
  const stop = libc.onReadable(fd, () => {
    stop()
    stop()
    callback()
  })
}

describe.runIf(process.platform === 'linux')('a callback that stops its own poll twice', () => {
  it('has its promises run before the next immediate', async () => {
    const first = await new Promise((resolve) =>
      pollOnce(() => {
        setImmediate(resolve, 'immediate')
        queueMicrotask(() => resolve('promise'))
      }),
    )
    expect(first).toBe('promise')
  })

  it('raises an uncaught exception, and does not abort the process, if it throws', async () => {
    const { promise, resolve } = Promise.withResolvers()
    process.setUncaughtExceptionCaptureCallback(resolve)
    onTestFinished(() => process.setUncaughtExceptionCaptureCallback(null))
    pollOnce(() => JSON.parse('{'))
    expect(await promise).toBeInstanceOf(SyntaxError)
  })
})
