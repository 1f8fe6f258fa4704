// Makes Node's event loop watch a raw file descriptor, through a `uv_poll_t` handle of libuv. Node has no API for that.

import { isMainThread } from 'node:worker_threads'
import { errnoName, type Ffi } from '@kubewire/daemon-kit/internal'

/**
 * Calls back from Node's event loop whenever a descriptor is readable, until the returned function is called. Throws in
 * a worker thread.
 */
export type OnReadable = (
  fd: number,
  callback: () => void,
  options?: { readonly keepsProcessAlive: boolean },
) => () => void

// From `uv_handle_type` and `uv_poll_event` in uv.h.
const UV_POLL = 8
const UV_READABLE = 1

/** Before 26.14, Node runs the promises and ticks of a callback only after some other event, such as an immediate. */
const needsImmediate = /^26\.(?:9|1[0-3])\./.test(process.versions.node)

/** Declares libuv's functions. Throws if `node:ffi` rejects one of them. */
export function createOnReadable({ api, library }: Ffi): OnReadable {
  const { malloc, free, uv_handle_size, uv_poll_init, uv_poll_start, uv_unref, uv_close } = library.getFunctions({
    malloc: { arguments: ['u64'], return: 'pointer' },
    free: { arguments: ['pointer'], return: 'void' },
    uv_handle_size: { arguments: ['i32'], return: 'u64' },
    uv_poll_init: { arguments: ['pointer', 'pointer', 'i32'], return: 'i32' },
    uv_poll_start: { arguments: ['pointer', 'i32', 'pointer'], return: 'i32' },
    uv_unref: { arguments: ['pointer'], return: 'void' },
    uv_close: { arguments: ['pointer', 'pointer'], return: 'void' },
  })
  const freeAddress = library.getSymbol('free')
  let hasImmediate = false
  const forgetImmediate = (): void => {
    hasImmediate = false
  }
  return (fd, callback, { keepsProcessAlive } = { keepsProcessAlive: true }) => {
    // Node does not own the handle, so the process would crash when the thread ends, for example by `terminate()`.
    if (!isMainThread) throw new Error('it needs the main thread')
    const callbackAddress = library.registerCallback(() => {
      if (needsImmediate && !hasImmediate) {
        hasImmediate = true
        setImmediate(forgetImmediate)
      }
      try {
        callback()
      } catch (error) {
        // Node aborts if a callback throws, so the exception is raised outside it.
        process.nextTick(() => {
          throw error
        })
      }
    })
    // libuv uses the handle until some time after `uv_close`, so its memory is not left to the garbage collector.
    const handle = malloc(uv_handle_size(UV_POLL))
    const status = uv_poll_init(api.getCurrentEventLoop(), handle, fd)
    if (status < 0) {
      free(handle)
      library.unregisterCallback(callbackAddress)
      throw new Error(`failed to watch a descriptor: ${errnoName(-status)}`)
    }
    if (!keepsProcessAlive) uv_unref(handle)
    uv_poll_start(handle, UV_READABLE, callbackAddress)
    let isOpen = true
    return () => {
      if (!isOpen) return
      isOpen = false
      uv_close(handle, freeAddress)
      // The callback may be the caller, and must not be unregistered while it runs.
      setImmediate(() => library.unregisterCallback(callbackAddress))
    }
  }
}
