// The port behind which datagrams come and go. `dgram-backend.ts` and `batched-backend.ts` stand behind it.

import type { PeerAddress, UpstreamEvents, UpstreamSocket } from '@kubewire/dns-core'
import type { ReplyTarget } from '../server/answer-bytes.ts'
import type { ListenStreams } from '../sockets/stream-socket.ts'

/** Reads and writes datagrams: one at a time (`dgram`) or many at once (`batched`). */
export interface UdpBackend {
  readonly name: 'dgram' | 'batched'
  /** Whether a wildcard socket knows the address that each datagram was sent to, and replies from it. */
  readonly knowsLocalAddress: boolean
  open(options: DatagramOptions, receiver: DatagramReceiver): Promise<DatagramSocket>
  /** A connected socket: the kernel picks a random port, drops datagrams from other senders and reports ICMP errors. */
  dial(to: PeerAddress, sourceAddress: string | undefined, events: UpstreamEvents): UpstreamSocket
  /** Listens for TCP in place of `node:net`. */
  readonly listenStreams?: ListenStreams
}

/** Where to listen. */
export interface DatagramOptions extends PeerAddress {
  readonly family: 4 | 6
  /** It serves the wildcard of a Corefile. */
  readonly isShared: boolean
}

/** Both ends of the datagram that is being handled; valid during the call that it is passed to. */
export interface DatagramEnds {
  client(): PeerAddress
  localAddress(): string
}

/** What is done with each datagram. */
export interface DatagramReceiver {
  /**
   * Writes the answer into `out` if it lies ready; its length, or 0. The message is the first `length` bytes; it is
   * `isFollowing` when it came together with the one before. Neither buffer is kept.
   */
  answerNow(message: Buffer, length: number, out: Buffer, isFollowing: boolean, ends: DatagramEnds): number
  /** Answers in the long way; the reply is sent at once, later, or never. The message is not kept. */
  answer(message: Buffer, ends: DatagramEnds, target: ReplyTarget): void
  /** Told about an exception while datagrams were handled. */
  onError(cause: unknown): void
}

/** An open socket. */
export interface DatagramSocket {
  close(): Promise<void>
}
