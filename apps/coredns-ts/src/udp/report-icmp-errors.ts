// Makes a Node `dgram` socket report "host unreachable" and "network unreachable", so that a query to an unreachable
// upstream DNS server fails without waiting for its timeout. Linux reports these ICMP errors to a UDP socket only if
// IP_RECVERR is set. Node's I/O library, libuv, has a bind flag for that, but `dgram` does not expose it, so this file
// patches the socket's internal handle.

import type { Socket } from 'node:dgram'

/** `UV_UDP_LINUX_RECVERR` in uv.h. */
const receiveErrorsFlag = 32

interface SocketState {
  readonly handle?: { bind?(address: string, port: number, flags: number): number }
}

/**
 * Enables ICMP errors on a socket, and must be called before `bind`. Outside Linux, or if Node's internals have
 * changed, this does nothing.
 */
export function reportIcmpErrors(socket: Socket): void {
  // Node keeps a socket's private state under a symbol that it does not export, so find the symbol by its description.
  const key = Object.getOwnPropertySymbols(socket).find(({ description }) => description === 'state symbol')
  if (process.platform !== 'linux' || key === undefined) return
  const handle = (Reflect.get(socket, key) as SocketState | undefined)?.handle
  if (handle?.bind === undefined) return
  const { bind } = handle
  handle.bind = (address, port, flags) => bind.call(handle, address, port, flags | receiveErrorsFlag)
}
