// Opens NETLINK_NETFILTER sockets, for conntrack entries and nftables. Node.js has no netlink
// API, so this file calls libc's `socket` through `node:ffi`. `node:fs` does the rest, because its errors are reliable.
//
// The kernel handles a request during `send`, and produces the next part of a table dump during `recv`. A non-blocking
// socket therefore never has to wait for a reply.

import { closeSync, readSync, write, writeSync } from 'node:fs'
import type { Log } from '@kubewire/daemon-kit'
import { errnoName, loadFfi } from '@kubewire/daemon-kit/internal'
import { messageOf } from '@kubewire/kube-model/internal'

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
// The receive buffer size. The kernel returns at most 32 KiB of a dump per datagram.
const datagramBytes = 64 * 1024

/** Returns a function that opens sockets. Throws with the reason if `node:ffi` cannot call `socket`. */
export function loadNetlink(): () => NetlinkSocket {
  const { library, errno } = loadFfi()
  const socket = library.getFunction('socket', { arguments: ['i32', 'i32', 'i32'], return: 'i32' })
  // This call has no effect. It finds a change in `node:ffi` while the caller can still choose a fallback.
  if (socket(-1, 0, 0) !== -1) throw new Error('node:ffi does not return -1 for a failed call')
  return () => {
    const fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_NETFILTER)
    if (fd < 0) throw netlinkError('socket', errnoName(errno()))
    const buffer = Buffer.allocUnsafeSlow(datagramBytes)
    return {
      send(messages) {
        try {
          writeSync(fd, messages)
        } catch (error) {
          throw netlinkError('send', codeOf(error))
        }
      },
      sendInBackground: (messages) =>
        new Promise((resolve, reject) => {
          write(fd, messages, (error) => (error ? reject(netlinkError('send', codeOf(error))) : resolve()))
        }),
      receive() {
        try {
          return buffer.subarray(0, readSync(fd, buffer))
        } catch (error) {
          if (codeOf(error) === 'EAGAIN') return undefined
          throw netlinkError('recv', codeOf(error))
        }
      },
      close: () => closeSync(fd),
    }
  }
}

/** Logs whether netlink is in use, or why not. */
export function logNetlinkUse(log: Log): void {
  try {
    loadNetlink()
    log.info('Using netlink through node:ffi')
  } catch (error) {
    log.info('Netlink is not available; using only programs for rules and conntrack entries', {
      reason: messageOf(error),
    })
  }
}

function netlinkError(call: string, code: string): Error {
  return new Error(`netlink ${call} failed: ${code}`)
}

function codeOf(error: unknown): string {
  return String(error instanceof Error && 'code' in error ? error.code : error)
}
