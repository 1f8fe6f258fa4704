// Opens NETLINK_NETFILTER sockets, for conntrack entries and nftables. Node.js has no netlink
// API, so this file calls libc through koffi, an optional npm package for calling C functions.
//
// The kernel handles a request during `send`, and produces the next part of a table dump during `recv`. A non-blocking
// socket therefore never has to wait for a reply.

import { createRequire } from 'node:module'
import { getSystemErrorName } from 'node:util'

/** An open, non-blocking netlink socket. */
export interface NetlinkSocket {
  send(messages: Buffer): void
  /** Like `send`, on another thread. An nftables transaction blocks until those of other programs have ended. */
  sendInBackground(messages: Buffer): Promise<void>
  /** Returns the next datagram, or `undefined` if there is none. The next call overwrites the buffer. */
  receive(): Buffer | undefined
  close(): void
}

// Linux constants on x64 and arm64.
const AF_NETLINK = 16
const SOCK_RAW = 3
const SOCK_NONBLOCK = 0x800
const SOCK_CLOEXEC = 0x80000
const NETLINK_NETFILTER = 12
const EAGAIN = 11
// The receive buffer size. The kernel returns at most 32 KiB of a dump per datagram.
const datagramBytes = 64 * 1024

interface KoffiFunction {
  (...args: readonly unknown[]): number
  /** Calls the function on another thread. The last argument is a callback. */
  async(...args: readonly unknown[]): void
}

interface Koffi {
  load(path: null): { func(definition: string): KoffiFunction }
  errno(): number
}

/** Returns a function that opens sockets. Throws if the platform is unsupported or koffi cannot be loaded. */
export function loadNetlink(): () => NetlinkSocket {
  const { platform, arch } = process
  if (platform !== 'linux' || !['x64', 'arm64'].includes(arch))
    throw new Error(`it needs Linux on x64 or arm64, this is ${platform} on ${arch}`)
  const koffi = createRequire(import.meta.url)('koffi') as Koffi
  // `null` selects the symbols that are already loaded in this process, which include libc.
  const libc = koffi.load(null)
  const socket = libc.func('int socket(int, int, int)')
  const send = libc.func('long send(int, void *, size_t, int)')
  const recv = libc.func('long recv(int, void *, size_t, int)')
  const close = libc.func('int close(int)')
  // `getSystemErrorName` expects a negative error number.
  const errnoError = (call: string): Error => new Error(`netlink ${call} failed: ${getSystemErrorName(-koffi.errno())}`)
  const throwOnErrno = (call: string, result: number): number => {
    if (result < 0) throw errnoError(call)
    return result
  }
  return () => {
    const fd = throwOnErrno('socket', socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_NETFILTER))
    const buffer = Buffer.allocUnsafeSlow(datagramBytes)
    return {
      send: (messages) => void throwOnErrno('send', send(fd, messages, messages.length, 0)),
      sendInBackground: (messages) =>
        new Promise((resolve, reject) => {
          send.async(fd, messages, messages.length, 0, (error: unknown, result: number) => {
            if (error || result < 0) reject(error || errnoError('send'))
            else resolve()
          })
        }),
      receive() {
        const length = recv(fd, buffer, buffer.length, 0)
        return length < 0 && koffi.errno() === EAGAIN ? undefined : buffer.subarray(0, throwOnErrno('recv', length))
      },
      close: () => void close(fd),
    }
  }
}
