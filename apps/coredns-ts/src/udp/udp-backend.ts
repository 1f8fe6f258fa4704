// The interface through which the DNS server receives queries and forwards them over UDP. It has two implementations:
// `dgram` uses Node's sockets, and `batched` calls libc to transfer many datagrams per system call.

import type { PeerAddress } from '@kubewire/dns-core'
import type { UpstreamEvents, UpstreamSocket } from '@kubewire/dns-core/internal'
import type { ReplyTarget } from '../query/answer-bytes.ts'
import type { ListenTcp } from '../sockets/stream-socket.ts'

/** Reads and writes datagrams: one at a time (`dgram`) or many at once (`batched`). */
export interface UdpBackend {
  /** Names the backend in the log. */
  readonly description: string
  /** Whether a wildcard socket knows the address that each datagram was sent to, and replies from it. */
  readonly knowsLocalAddress: boolean
  open(options: DatagramOptions, receiver: DatagramReceiver): Promise<DatagramSocket>
  /**
   * Opens a connected socket to an upstream. The kernel picks a random source port, drops datagrams from other senders
   * and reports ICMP errors.
   */
  dial(upstream: PeerAddress, sourceAddress: string | undefined, events: UpstreamEvents): UpstreamSocket
  /** Opens TCP listeners through libc too. Only `batched` has it. If it is absent, `node:net` is used. */
  readonly listenTcp?: ListenTcp
}

/** The address, port and IP family to listen on. */
export interface DatagramOptions extends PeerAddress {
  readonly family: 4 | 6
  /**
   * Whether the Corefile asks to listen on all addresses. Such a listener may open several sockets on one port, so
   * `address` can still be a specific one.
   */
  readonly isWildcardListener: boolean
}

/** The source and destination of the current datagram. Only valid during the call that it is passed to. */
export interface DatagramAddresses {
  client(): PeerAddress
  localAddress(): string
}

/** Handles the datagrams that a socket receives. */
export interface DatagramReceiver {
  /**
   * Answers from a cache of the bytes of earlier responses, without running plugins. Writes the response into
   * `replyBuffer` and returns its length, or returns 0 if there is none, in which case the backend calls `answer`. The
   * query is the first `length` bytes of `message`. Neither buffer is retained.
   *
   * @param reusesPreviousEndTime - true if the previous datagram of the same batch was just answered this way. The
   * latency metric then uses the end time of that query as the start time of this one, which saves a clock read.
   */
  answerPreEncoded(
    message: Buffer,
    length: number,
    replyBuffer: Buffer,
    reusesPreviousEndTime: boolean,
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
