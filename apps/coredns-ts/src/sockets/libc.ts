// Makes the libc socket and epoll functions callable through `node:ffi`, Node's foreign function interface.
// Their main user is the `batched` UDP backend, which receives and sends many packets per system call, as Node's own
// sockets cannot. The constants are those of Linux on x64 and arm64, and `loadLibc` rejects other platforms.

import { errnoName, loadFfi } from '@kubewire/daemon-kit/internal'
import type { PeerAddress } from '@kubewire/dns-core'
import { createOnReadable, type OnReadable } from './poll-handle.ts'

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
  /** Removes the oldest entry from the error queue of a socket with `IP_RECVERR`. Fails if there is none. */
  takeQueuedError(fd: number): number
  ioctl(fd: number, request: number, argument: BigUint64Array): number
  epollCreate(flags: number): number
  epollControl(epoll: number, operation: number, fd: number, event: Int32Array): number
  epollWait(epoll: number, events: Int32Array, count: number, timeoutMs: number): number
  readonly onReadable: OnReadable
  /** May be wrong, as `Ffi.errno` explains. */
  errno(): number
  /** Returns the memory address of a buffer. The memory never moves, but the caller must keep the buffer alive. */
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
  MSG_ERRQUEUE: 0x2000,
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

/** Loads the functions. Throws with the reason if `node:ffi` cannot call them. */
export function loadLibc(): Libc {
  const ffi = loadFfi()
  const { accept4, write, read, recv, ioctl, epoll_create1, epoll_ctl, epoll_wait, ...others } =
    ffi.library.getFunctions({
      socket: { arguments: ['i32', 'i32', 'i32'], return: 'i32' },
      bind: { arguments: ['i32', 'pointer', 'u32'], return: 'i32' },
      setsockopt: { arguments: ['i32', 'i32', 'i32', 'pointer', 'u32'], return: 'i32' },
      listen: { arguments: ['i32', 'i32'], return: 'i32' },
      accept4: { arguments: ['i32', 'pointer', 'pointer', 'i32'], return: 'i32' },
      shutdown: { arguments: ['i32', 'i32'], return: 'i32' },
      close: { arguments: ['i32'], return: 'i32' },
      recvmmsg: { arguments: ['i32', 'pointer', 'u32', 'i32', 'pointer'], return: 'i32' },
      sendmmsg: { arguments: ['i32', 'pointer', 'u32', 'i32'], return: 'i32' },
      connect: { arguments: ['i32', 'pointer', 'u32'], return: 'i32' },
      getsockname: { arguments: ['i32', 'pointer', 'pointer'], return: 'i32' },
      // These three return a `ssize_t`. Linux keeps it below 2 GiB, and reading it as `i32` saves a BigInt.
      write: { arguments: ['i32', 'pointer', 'u64'], return: 'i32' },
      read: { arguments: ['i32', 'pointer', 'u64'], return: 'i32' },
      recv: { arguments: ['i32', 'pointer', 'u64', 'i32'], return: 'i32' },
      ioctl: { arguments: ['i32', 'u64', 'pointer'], return: 'i32' },
      epoll_create1: { arguments: ['i32'], return: 'i32' },
      epoll_ctl: { arguments: ['i32', 'i32', 'i32', 'pointer'], return: 'i32' },
      epoll_wait: { arguments: ['i32', 'pointer', 'i32', 'i32'], return: 'i32' },
    })
  const libc: Libc = {
    ...others,
    accept: accept4,
    // Node 26.10 accepts only a BigInt as a `u64`.
    write: (fd, bytes, length) => write(fd, bytes, BigInt(length)),
    read: (fd, bytes, length) => read(fd, bytes, BigInt(length)),
    takeQueuedError: (fd) => recv(fd, null, 0n, linux.MSG_ERRQUEUE),
    ioctl: (fd, request, argument) => ioctl(fd, BigInt(request), argument),
    epollCreate: epoll_create1,
    epollControl: epoll_ctl,
    epollWait: epoll_wait,
    onReadable: createOnReadable(ffi),
    errno: ffi.errno,
    addressOf: (buffer) => ffi.api.getRawPointer(buffer),
  }
  tryEveryCall(libc)
  return libc
}

/** Builds a Node-style error. `errno` is that of the call that has just failed. */
export function systemError(errno: number, call: string, { address, port }: PeerAddress): Error {
  const code = errnoName(errno)
  return Object.assign(new Error(`${call} ${code} ${address}:${port}`), { code, syscall: call, address, port })
}

/** Creates a non-blocking socket and returns its descriptor, or -1 on failure. */
export function openSocket(libc: Libc, family: 4 | 6, type: number): number {
  return libc.socket(family === 6 ? linux.AF_INET6 : linux.AF_INET, type | linux.SOCK_NONBLOCK | linux.SOCK_CLOEXEC, 0)
}

/**
 * Calls each function with an invalid first argument, which has no effect. If `node:ffi` has changed how it takes
 * arguments or returns results, this throws while a fallback can still be chosen, instead of at the first query.
 */
function tryEveryCall(libc: Libc): void {
  const [bytes, words, longs] = [new Uint8Array(1), new Int32Array(4), new BigUint64Array(8)]
  const address = libc.addressOf(longs.buffer)
  const results = [
    libc.socket(-1, 0, 0),
    libc.bind(-1, bytes, 0),
    libc.setsockopt(-1, 0, 0, words, 0),
    libc.listen(-1, 0),
    libc.accept(-1, bytes, words, 0),
    libc.shutdown(-1, 0),
    libc.close(-1),
    libc.recvmmsg(-1, address, 0, 0, null),
    libc.sendmmsg(-1, address, 1, 0),
    libc.connect(-1, bytes, 0),
    libc.getsockname(-1, bytes, words),
    libc.write(-1, bytes, 0),
    libc.read(-1, bytes, 0),
    libc.takeQueuedError(-1),
    libc.ioctl(-1, 0, longs),
    libc.epollCreate(-1),
    libc.epollControl(-1, 0, -1, words),
    libc.epollWait(-1, words, 1, 0),
  ]
  if (results.some((result) => result !== -1)) throw new Error('node:ffi does not return -1 for a failed call')
}
