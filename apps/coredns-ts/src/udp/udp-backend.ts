// The interface through which the listeners and the upstream client use UDP. dgram-backend.ts and batched-backend.ts
// implement it.

import type { PeerAddress, UpstreamEvents, UpstreamSocket } from '@kubewire/dns-core'
import type { ReplyTarget } from '../query/answer-bytes.ts'
import type { ListenStreams } from '../sockets/stream-socket.ts'

/** Reads and writes datagrams: one at a time (`dgram`) or many at once (`batched`). */
export interface UdpBackend {
  readonly name: 'dgram' | 'batched'
  /** Whether a wildcard socket knows the address that each datagram was sent to, and replies from it. */
  readonly knowsLocalAddress: boolean
  open(options: DatagramOptions, receiver: DatagramReceiver): Promise<DatagramSocket>
  /**
   * Opens a connected socket to an upstream. The kernel picks a random source port, drops datagrams from other senders
   * and reports ICMP errors.
   */
  dial(to: PeerAddress, sourceAddress: string | undefined, events: UpstreamEvents): UpstreamSocket
  /** Opens TCP listeners. If it is absent, `node:net` is used. */
  readonly listenStreams?: ListenStreams
}

/** The address, port and IP family to listen on. */
export interface DatagramOptions extends PeerAddress {
  readonly family: 4 | 6
  /** Whether the socket belongs to a wildcard listener of the Corefile, which may have several sockets on one port. */
  readonly isWildcard: boolean
}

/** The source and destination of the current datagram. Only valid during the call that it is passed to. */
export interface DatagramAddresses {
  client(): PeerAddress
  localAddress(): string
}

/** Handles the datagrams that a socket receives. */
export interface DatagramReceiver {
  /**
   * The fast path: writes a pre-encoded response into `out` and returns its length, or returns 0 if there is none. The
   * query is the first `length` bytes of `message`. Neither buffer is retained.
   *
   * @param reusesEndTime - true if the previous datagram of the same batch was just answered this way. The time at
   * which that query ended then serves as this query's start time, which saves a clock read.
   */
  answerPreEncoded(
    message: Buffer,
    length: number,
    out: Buffer,
    reusesEndTime: boolean,
    addresses: DatagramAddresses,
  ): number
  /** Answers through the plugin chain. The reply is sent synchronously, later or never. `message` is not retained. */
  answer(message: Buffer, addresses: DatagramAddresses, target: ReplyTarget): void
  /** Called with any exception that is thrown while a datagram is handled. */
  onError(cause: unknown): void
}

/** A listening UDP socket. */
export interface DatagramSocket {
  close(): Promise<void>
}
