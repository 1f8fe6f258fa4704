// The `batched` UDP backend, which calls libc directly to receive and send many datagrams per system call. When Node's
// event loop reports a socket readable, `recvmmsg` reads a batch of queries, and `sendmmsg` sends the replies that are
// available synchronously. `chooseUdpBackend` selects it.

import type { ReplyTarget } from '../query/answer-bytes.ts'
import { bindUdpDescriptor } from '../sockets/bind-descriptor.ts'
import type { Libc } from '../sockets/libc.ts'
import { listenDescriptor } from '../sockets/listen-descriptor.ts'
import { EpollSet } from '../sockets/poll-set.ts'
import { createBatchedDialer } from './batched-dialer.ts'
import { DatagramBatch, type ReturnPath } from './datagram-batch.ts'
import type { DatagramAddresses, DatagramReceiver, UdpBackend } from './udp-backend.ts'

/**
 * Creates the backend. It also uses libc, instead of Node's sockets, for UDP queries to upstreams and for TCP
 * listeners. Throws if Node's event loop cannot watch a descriptor.
 */
export function createBatchedBackend(libc: Libc): UdpBackend {
  const batch = new DatagramBatch(libc)
  const epollSet = new EpollSet(libc)
  return {
    description: 'batched (node:ffi)',
    // The kernel reports each datagram's destination address, so a wildcard socket can reply from that address.
    knowsLocalAddress: true,
    dial: createBatchedDialer(libc, epollSet),
    listenTcp: (bindAddress, events) => listenDescriptor(libc, epollSet, bindAddress, events),
    async open(options, receiver) {
      const socket: OpenSocket = {
        fd: bindUdpDescriptor(libc, options, options.isWildcardListener),
        batch,
        isOpen: true,
      }
      // These functions describe whichever datagram of the batch is being processed, so they must be called at once.
      const addresses: DatagramAddresses = {
        client: () => batch.sender(),
        localAddress: () => batch.localAddress() ?? options.address,
      }
      const stop = libc.onReadable(socket.fd, () => answerBatch(socket, receiver, addresses))
      return {
        async close() {
          socket.isOpen = false
          stop()
          libc.close(socket.fd)
        },
      }
    },
  }
}

interface OpenSocket {
  readonly fd: number
  readonly batch: DatagramBatch
  isOpen: boolean
}

/**
 * Answers one batch with one `recvmmsg` and normally one `sendmmsg`. If more datagrams are queued, the event loop calls
 * this again.
 */
function answerBatch(socket: OpenSocket, receiver: DatagramReceiver, addresses: DatagramAddresses): void {
  const { fd, batch } = socket
  const count = batch.receive(fd)
  // `answerPreEncoded` is the fast path: it copies a cached response to `batch.replyBuffer`, and returns its length, or
  // 0 if it has none. After a hit, it reuses that query's end time as the next one's start time in the latency metric.
  let wasPreEncoded = false
  for (let slot = 0; slot < count; slot++) {
    try {
      const length = batch.select(slot)
      const written = receiver.answerPreEncoded(batch.queryBuffer, length, batch.replyBuffer, wasPreEncoded, addresses)
      wasPreEncoded = written > 0
      if (wasPreEncoded) batch.queueReply(written)
      else {
        // Run the plugins, which may reply now or after this batch has been sent.
        const target = new DatagramTarget(socket)
        receiver.answer(batch.queryBuffer.subarray(0, length), addresses, target)
        target.saveReturnPathIfUnsent()
      }
    } catch (cause) {
      receiver.onError(cause)
    }
  }
  batch.flush(fd)
}

/** Sends the reply to one datagram: with the current batch if it is ready synchronously, and otherwise on its own. */
class DatagramTarget implements ReplyTarget {
  private readonly socket: OpenSocket
  private isSent = false
  /** The client and local addresses for a late reply. Set only if no reply was sent synchronously. */
  private returnPath: ReturnPath | undefined

  constructor(socket: OpenSocket) {
    this.socket = socket
  }

  /** Saves the client's address if no reply has been sent yet, because the next batch overwrites it. */
  saveReturnPathIfUnsent(): void {
    if (!this.isSent) this.returnPath = this.socket.batch.returnPath()
  }

  sendMessage(reply: Uint8Array): void {
    const { fd, batch, isOpen } = this.socket
    if (this.isSent || !isOpen) return
    this.isSent = true
    batch.replyBuffer.set(reply)
    batch.queueReply(reply.length, this.returnPath)
    if (this.returnPath !== undefined) batch.flush(fd)
  }
}
