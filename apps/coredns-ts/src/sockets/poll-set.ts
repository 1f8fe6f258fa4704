// Waits for I/O on raw file descriptors, for the `batched` network backend, which calls libc directly instead of using
// Node's sockets. Its client TCP connections and upstream UDP sockets are short-lived, so they share one epoll set, and
// Node's event loop watches only that set. Adding a descriptor costs one system call, and creates no Node handle.

import { type Libc, linux } from './libc.ts'

/**
 * The size of `struct epoll_event` in 32-bit words. Word 0 is the event mask, and the last two words are the 64-bit
 * `data` field. On arm64 a word of padding lies between them.
 */
const eventWords = process.arch === 'x64' ? 3 : 4
/** The index of the first word of `data`, in which `watch` stores the descriptor. */
const dataWord = eventWords - 2
/** The most events that one `epoll_wait` returns. The rest are reported by the next call. */
const maxEvents = 64

/** Calls a handler from Node's event loop whenever its descriptor is ready (level-triggered). */
export class EpollSet {
  private readonly libc: Libc
  private readonly epollFd: number
  /** The handlers, indexed by descriptor. */
  private readonly handlers: (((events: number) => void) | undefined)[] = []
  /** The `struct epoll_event` that is passed to `epoll_ctl`. Four words fit either layout. */
  private readonly controlEvent = new Int32Array(4)

  constructor(libc: Libc) {
    this.libc = libc
    this.epollFd = libc.epollCreate(linux.EPOLL_CLOEXEC)
    const readyEvents = new Int32Array(maxEvents * eventWords)
    const dispatch = (): void => {
      // The timeout is 0, because the event loop must not block.
      const count = libc.epollWait(this.epollFd, readyEvents, maxEvents, 0)
      for (let at = 0; at < count * eventWords; at += eventWords) {
        this.handlers[readyEvents[at + dataWord] as number]?.(readyEvents[at] as number)
      }
    }
    try {
      // Only listening sockets keep the process alive, so that a program can exit after closing an embedded server.
      libc.onReadable(this.epollFd, dispatch, { keepsProcessAlive: false })
    } catch (error) {
      libc.close(this.epollFd)
      throw error
    }
  }

  /** Adds a descriptor, or changes the events that it waits for. Returns false if `epoll_ctl` fails. */
  watch(fd: number, events: number, handler: (events: number) => void): boolean {
    const operation = this.handlers[fd] === undefined ? linux.EPOLL_CTL_ADD : linux.EPOLL_CTL_MOD
    this.handlers[fd] = handler
    this.controlEvent[0] = events
    this.controlEvent[dataWord] = fd
    return this.libc.epollControl(this.epollFd, operation, fd, this.controlEvent) === 0
  }

  /** Closes a descriptor, which also removes it from the set. */
  closeDescriptor(fd: number): void {
    this.handlers[fd] = undefined
    this.libc.close(fd)
  }
}
