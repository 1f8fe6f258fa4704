// Makes the libc socket and epoll functions callable through koffi, an optional foreign function interface package.
// Their main user is the `batched` UDP backend, which receives and sends many packets per system call, as Node's own
// sockets cannot. The constants are those of Linux on x64 and arm64, and `loadLibc` rejects other platforms.

import { createRequire } from 'node:module'
import { getSystemErrorName } from 'node:util'
import type { PeerAddress } from '@kubewire/dns-core'

/**
 * The libc functions, with C conventions: -1 means failure, and `errno()` gives the reason. Pointers are passed as
 * typed arrays or memory addresses.
 */
export interface Libc {
  socket(family: number, type: number, protocol: number): number
  bind(fd: number, address: Uint8Array, length: number): number
  setsockopt(fd: number, level: number, name: number, value: Int32Array, length: number): number
  listen(fd: number, backlog: number): number
  accept(fd: number, address: Uint8Array, length: Int32Array, flags: number): number
  shutdown(fd: number, how: number): number
  close(fd: number): number
  recvmmsg(fd: number, headers: bigint, count: number, flags: number, timeout: null): number
  sendmmsg(fd: number, headers: bigint, count: number, flags: number): number
  connect(fd: number, address: Uint8Array, length: number): number
  getsockname(fd: number, address: Uint8Array, length: Int32Array): number
  write(fd: number, bytes: Uint8Array, length: number): number
  read(fd: number, bytes: Uint8Array, length: number): number
  ioctl(fd: number, request: number, argument: BigUint64Array): number
  epollCreate(flags: number): number
  epollControl(epoll: number, operation: number, fd: number, event: Int32Array): number
  epollWait(epoll: number, events: Int32Array, count: number, timeoutMs: number): number
  /** Calls back from Node's event loop whenever a descriptor is readable, until the returned function is called. */
  onReadable(fd: number, callback: () => void, options?: { readonly keepsProcessAlive: boolean }): () => void
  errno(): number
  /** Returns the memory address of a buffer, which stays valid for the buffer's lifetime. */
  addressOf(buffer: ArrayBuffer): bigint
}

/** Linux constants on x64 and arm64 (asm-generic). */
export const linux = {
  AF_INET: 2,
  AF_INET6: 10,
  SOCK_STREAM: 1,
  SOCK_DGRAM: 2,
  SOCK_NONBLOCK: 0x800,
  SOCK_CLOEXEC: 0x80000,
  SOL_SOCKET: 1,
  SO_REUSEADDR: 2,
  SO_SNDBUF: 7,
  SO_RCVBUF: 8,
  SO_REUSEPORT: 15,
  IPPROTO_IP: 0,
  IP_PKTINFO: 8,
  IP_RECVERR: 11,
  IPPROTO_TCP: 6,
  TCP_NODELAY: 1,
  IPPROTO_IPV6: 41,
  IPV6_RECVERR: 25,
  IPV6_V6ONLY: 26,
  IPV6_RECVPKTINFO: 49,
  SIOCGIFCONF: 0x8912,
  MSG_DONTWAIT: 0x40,
  EAGAIN: 11,
  EPOLL_CLOEXEC: 0x80000,
  EPOLL_CTL_ADD: 1,
  EPOLL_CTL_MOD: 3,
  EPOLLIN: 1,
  EPOLLOUT: 4,
  EPOLLERR: 8,
  EPOLLHUP: 16,
  SHUT_WR: 1,
  ECONNABORTED: 103,
} as const

/** Loads the functions. Throws with the reason if the platform is unsupported or koffi cannot be loaded. */
export function loadLibc(): Libc {
  const { platform, arch } = process
  if (platform !== 'linux' || (arch !== 'x64' && arch !== 'arm64')) {
    throw new Error(`it needs Linux on x64 or arm64, this is ${platform} on ${arch}`)
  }
  const koffi = loadKoffi()
  // `null` selects the symbols that the process is already linked with, so both glibc and musl work.
  const library = koffi.load(null)
  // Keep a reference to each poll handle, because it stops polling once it is garbage-collected.
  const polls = new Set<unknown>()
  let hasImmediate = false
  const forgetImmediate = (): void => {
    hasImmediate = false
  }
  return {
    socket: library.func('int socket(int, int, int)'),
    bind: library.func('int bind(int, void *, unsigned int)'),
    setsockopt: library.func('int setsockopt(int, int, int, void *, unsigned int)'),
    listen: library.func('int listen(int, int)'),
    accept: library.func('int accept4(int, void *, void *, int)'),
    shutdown: library.func('int shutdown(int, int)'),
    close: library.func('int close(int)'),
    recvmmsg: library.func('int recvmmsg(int, void *, unsigned int, int, void *)'),
    sendmmsg: library.func('int sendmmsg(int, void *, unsigned int, int)'),
    connect: library.func('int connect(int, void *, unsigned int)'),
    getsockname: library.func('int getsockname(int, void *, void *)'),
    write: library.func('long write(int, void *, size_t)'),
    read: library.func('long read(int, void *, size_t)'),
    ioctl: library.func('int ioctl(int, unsigned long, void *)'),
    epollCreate: library.func('int epoll_create1(int)'),
    epollControl: library.func('int epoll_ctl(int, int, int, void *)'),
    epollWait: library.func('int epoll_wait(int, void *, int, int)'),
    onReadable(fd, callback, { keepsProcessAlive } = { keepsProcessAlive: true }) {
      const poll = koffi.node.poll(fd, { readable: true }, () => {
        // koffi calls outside a callback scope, so Node 26 would run promises and ticks only after some other event.
        if (!hasImmediate) setImmediate(forgetImmediate)
        hasImmediate = true
        callback()
      })
      if (!keepsProcessAlive) poll.unref()
      polls.add(poll)
      return () => {
        polls.delete(poll)
        poll.close()
      }
    },
    errno: () => koffi.errno(),
    addressOf: (buffer) => koffi.address(buffer),
  }
}

/** Builds a Node-style error from the `errno` of the call that has just failed. Node's error numbers are negative. */
export function systemError(libc: Libc, call: string, { address, port }: PeerAddress): Error {
  const code = getSystemErrorName(-libc.errno())
  return Object.assign(new Error(`${call} ${code} ${address}:${port}`), { code, syscall: call, address, port })
}

/** Creates a non-blocking socket and returns its descriptor, or -1 on failure. */
export function openSocket(libc: Libc, family: 4 | 6, type: number): number {
  return libc.socket(family === 6 ? linux.AF_INET6 : linux.AF_INET, type | linux.SOCK_NONBLOCK | linux.SOCK_CLOEXEC, 0)
}

/** The part of koffi's API that this file uses. */
interface Koffi {
  // biome-ignore lint/suspicious/noExplicitAny: the function's type depends on the C declaration in `definition`
  load(path: string | null): { func(definition: string): any }
  errno(): number
  node: { poll(fd: number, events: { readable: boolean }, callback: () => void): { close(): void; unref(): void } }
  address(value: ArrayBuffer): bigint
}

function loadKoffi(): Koffi {
  try {
    return createRequire(import.meta.url)('koffi') as Koffi
  } catch (cause) {
    const [line = ''] = (cause instanceof Error ? cause.message : String(cause)).split('\n')
    throw new Error(`failed to load the koffi package: ${line}`, { cause })
  }
}
