// Selects the UDP backend from the `-udp-backend` flag and from what the platform supports. `dgram` uses Node's
// sockets, and `batched` calls libc to transfer many datagrams per system call.

import { messageOf } from '@kubewire/kube-model/internal'
import { loadLibc } from '../sockets/libc.ts'
import { createBatchedBackend } from './batched-backend.ts'
import { dgramBackend } from './dgram-backend.ts'
import type { UdpBackend } from './udp-backend.ts'

/** Created once per process, because each batched backend opens an epoll descriptor that is never closed. */
let batchedBackend: UdpBackend | undefined

/**
 * Returns the backend for `dgram`, `batched` or `auto`. `auto` selects `batched` if it is available, and `dgram`
 * otherwise. Throws a one-line error for any other name, or if `batched` is requested but unavailable.
 */
export function chooseUdpBackend(name: string): UdpBackend {
  if (name === 'dgram') return dgramBackend
  if (name !== 'auto' && name !== 'batched') {
    throw new Error(`invalid value "${name}" for flag -udp-backend: expected auto, dgram or batched`)
  }
  try {
    batchedBackend ??= createBatchedBackend(loadLibc())
    return batchedBackend
  } catch (cause) {
    const [reason] = messageOf(cause).split('\n')
    const problem = `batched is not available: ${reason}`
    if (name === 'auto') return { ...dgramBackend, description: `${dgramBackend.description}, because ${problem}` }
    throw new Error(`-udp-backend ${problem}`, { cause })
  }
}
