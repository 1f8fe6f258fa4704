// Makes the upstream sockets of the `dgram` backend report "host unreachable" and "network unreachable". Linux reports
// these to a UDP socket only if IP_RECVERR is set. libuv has a bind flag for that, which `dgram` does not expose, so
// this file patches the socket's internal handle.

import type { Socket } from 'node:dgram'

/** `UV_UDP_LINUX_RECVERR` in uv.h. */
const receiveErrorsFlag = 32

interface SocketState {
  readonly handle?: { bind?(address: string, port: number, flags: number): number }
}

/**
 * Enables ICMP errors on a socket, and must be called before `bind`. If Node's internals have changed, this does
 * nothing, and queries to an unreachable upstream time out instead.
 */
export function reportIcmpErrors(socket: Socket): void {
  const key = Object.getOwnPropertySymbols(socket).find(({ description }) => description === 'state symbol')
  if (process.platform !== 'linux' || key === undefined) return
  const handle = (Reflect.get(socket, key) as SocketState | undefined)?.handle
  if (handle?.bind === undefined) return
  const { bind } = handle
  handle.bind = (address, port, flags) => bind.call(handle, address, port, flags | receiveErrorsFlag)
}
