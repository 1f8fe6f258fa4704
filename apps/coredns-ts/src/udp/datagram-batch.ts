// Preallocated memory for receiving and sending up to 64 UDP datagrams per `recvmmsg` or `sendmmsg` call. For each
// direction it holds the `mmsghdr` and `iovec` structs, socket addresses, control messages and payloads. All listening
// sockets of a process share one batch, because it holds no pending data after `flush`.

import type { PeerAddress } from '@kubewire/dns-core'
import { type Libc, linux } from '../sockets/libc.ts'
import { decodeIpAddress, decodeSocketAddress, socketAddressBytes } from '../sockets/socket-address.ts'

/** The maximum number of datagrams per system call. A slot is the memory for one of them. */
const batchSlots = 64

// The C structs are accessed through `Int32Array`s, so their layouts on 64-bit Linux are given in 32-bit words: `words`
// is the size of a struct, and the other properties are field offsets.

/** `struct mmsghdr` (recvmmsg(2)): a `struct msghdr`, whose `name` is the socket address, and then `length`. */
const mmsghdrLayout = {
  words: 16,
  name: 0,
  nameLength: 2,
  iovec: 4,
  iovecCount: 6,
  control: 8,
  controlLength: 10,
  length: 14,
}
/** `struct iovec`: a pointer to the payload, and then its `length`. */
const iovecLayout = { words: 4, length: 2 }
/**
 * A "path" is this file's record of both addresses of a datagram. Each slot has one:
 *
 *   words 0-7    the client's `sockaddr_in` or `sockaddr_in6`
 *   words 8-11   `control`: the `cmsghdr` of a control message
 *   words 12-17  `packetInfo`: its data, `in_pktinfo` or `in6_pktinfo`, with the local address (ip(7), ipv6(7))
 */
const pathLayout = { words: 18, control: 8, packetInfo: 12 }
const bytesPerWord = 4
/** The space for the control message: a 16-byte `cmsghdr` and a 20-byte `in6_pktinfo`, padded to a multiple of 8. */
const controlBytes = 40

/** Each slot fits the largest UDP datagram. Pages that are never touched use no physical memory. */
const maxDatagramBytes = 65_536
// The padding keeps the slots from all mapping to the same CPU cache sets.
const slotBytes = maxDatagramBytes + 192

/**
 * The addresses needed to reply to a datagram after its batch has been overwritten: the words of its path, followed by
 * the length of its control message.
 */
export type ReturnPath = readonly number[]

/**
 * A batch of received datagrams and their queued replies. Call `receive`, then `select` and `queueReply` for each
 * datagram, and finally `flush`.
 */
export class DatagramBatch {
  /** The buffer of the selected datagram. Bytes beyond the length that `select` returned are stale. */
  queryBuffer: Buffer
  /** The buffer to write the next reply into. */
  replyBuffer: Buffer
  private readonly libc: Libc
  private readonly incoming: Slots
  private readonly outgoing: Slots
  private receivedCount = 0
  private selectedSlot = 0
  private queuedCount = 0

  constructor(libc: Libc) {
    this.libc = libc
    this.incoming = allocateSlots(libc)
    this.outgoing = allocateSlots(libc)
    this.queryBuffer = this.incoming.buffers[0] as Buffer
    this.replyBuffer = this.outgoing.buffers[0] as Buffer
  }

  /** Reads the waiting datagrams without blocking, and returns their number. */
  receive(fd: number): number {
    const { headers, headersAddress } = this.incoming
    // The previous `recvmmsg` overwrote these lengths in the slots that it filled, so restore the buffer sizes.
    for (let at = 0; at < this.receivedCount * mmsghdrLayout.words; at += mmsghdrLayout.words) {
      headers[at + mmsghdrLayout.nameLength] = socketAddressBytes
      headers[at + mmsghdrLayout.controlLength] = controlBytes
    }
    this.receivedCount = Math.max(0, this.libc.recvmmsg(fd, headersAddress, batchSlots, linux.MSG_DONTWAIT, null))
    return this.receivedCount
  }

  /** Makes the datagram in `slot` the current one, and returns its length. */
  select(slot: number): number {
    this.selectedSlot = slot
    this.queryBuffer = this.incoming.buffers[slot] as Buffer
    return this.incoming.headers[slot * mmsghdrLayout.words + mmsghdrLayout.length] as number
  }

  sender(): PeerAddress {
    return decodeSocketAddress(this.incoming.pathBytes, bytesPerWord * this.selectedSlot * pathLayout.words)
  }

  /**
   * Returns the destination address of the selected datagram, or `undefined` if its socket does not request packet
   * info.
   */
  localAddress(): string | undefined {
    const { paths, pathBytes } = this.incoming
    const at = this.selectedSlot * pathLayout.words
    if (this.controlLength() === 0) return undefined
    // The destination address is the third word of `in_pktinfo`, and the first field of `in6_pktinfo`.
    return isIpv4(paths, at)
      ? decodeIpAddress(pathBytes, bytesPerWord * (at + pathLayout.packetInfo + 2), 4)
      : decodeIpAddress(pathBytes, bytesPerWord * (at + pathLayout.packetInfo), 6)
  }

  /** Copies the addresses of the selected datagram, so that `queueReply` can reply to it after the next `receive`. */
  returnPath(): ReturnPath {
    const words = new Array<number>(pathLayout.words + 1)
    for (let i = 0; i < pathLayout.words; i++)
      words[i] = this.incoming.paths[this.selectedSlot * pathLayout.words + i] as number
    words[pathLayout.words] = this.controlLength()
    return words
  }

  /**
   * Queues the first `length` bytes of `replyBuffer` as the reply to the selected datagram, or to the one that
   * `savedPath` was saved from.
   */
  queueReply(length: number, savedPath?: ReturnPath): void {
    const { headers, iovecs, paths, buffers } = this.outgoing
    const slot = this.queuedCount++
    const to = slot * pathLayout.words
    if (savedPath === undefined) {
      const from = this.selectedSlot * pathLayout.words
      for (let i = 0; i < pathLayout.words; i++) paths[to + i] = this.incoming.paths[from + i] as number
    } else for (let i = 0; i < pathLayout.words; i++) paths[to + i] = savedPath[i] as number
    clearInterfaceIndex(paths, to)
    headers[slot * mmsghdrLayout.words + mmsghdrLayout.controlLength] =
      savedPath?.[pathLayout.words] ?? this.controlLength()
    iovecs[slot * iovecLayout.words + iovecLayout.length] = length
    this.replyBuffer = buffers[this.queuedCount % batchSlots] as Buffer
  }

  /**
   * Sends the queued replies. A reply that the kernel rejects or has no buffer space for is dropped, as on a congested
   * network.
   */
  flush(fd: number): void {
    const { queuedCount, outgoing } = this
    this.queuedCount = 0
    this.replyBuffer = outgoing.buffers[0] as Buffer
    for (let at = 0; at < queuedCount;) {
      const headers =
        at === 0 ? outgoing.headersAddress : outgoing.headersAddress + BigInt(bytesPerWord * at * mmsghdrLayout.words)
      // `sendmmsg` returns -1 if the first message fails. Skip that message and continue with the rest.
      at += Math.max(1, this.libc.sendmmsg(fd, headers, queuedCount - at, linux.MSG_DONTWAIT))
    }
  }

  private controlLength(): number {
    return this.incoming.headers[this.selectedSlot * mmsghdrLayout.words + mmsghdrLayout.controlLength] as number
  }
}

/** Tests `sa_family`, the first 16 bits of the socket address. */
function isIpv4(paths: Int32Array, at: number): boolean {
  return ((paths[at] as number) & 0xffff) === linux.AF_INET
}

/** Lets routing choose the interface of a reply, unless its source is an IPv6 link-local address. */
function clearInterfaceIndex(paths: Int32Array, at: number): void {
  const packetInfo = at + pathLayout.packetInfo
  // The index is the first word of `in_pktinfo`, and follows the four words of the address in `in6_pktinfo`.
  if (isIpv4(paths, at)) paths[packetInfo] = 0
  else if (!isLinkLocal(paths[packetInfo] as number)) paths[packetInfo + 4] = 0
}

/** Tests for fe80::/10. The word is little-endian, so the two bytes of the prefix and of its mask are swapped. */
function isLinkLocal(firstWord: number): boolean {
  return (firstWord & 0xc0ff) === 0x80fe
}

/** The structs and buffers of one direction, receiving or sending. */
interface Slots {
  readonly headers: Int32Array
  readonly headersAddress: bigint
  readonly iovecs: Int32Array
  readonly paths: Int32Array
  /** The same memory as `paths`, as bytes. */
  readonly pathBytes: Uint8Array
  readonly buffers: readonly Buffer[]
}

/** Allocates the memory of one direction, and sets the pointers between its structs. */
function allocateSlots({ addressOf }: Libc): Slots {
  const allocate = (structWords: number) => new Int32Array(new ArrayBuffer(bytesPerWord * structWords * batchSlots))
  const headers = allocate(mmsghdrLayout.words)
  const iovecs = allocate(iovecLayout.words)
  const paths = allocate(pathLayout.words)
  const memory = new ArrayBuffer(batchSlots * slotBytes)
  const setPointer = (words: Int32Array, at: number, buffer: ArrayBuffer, offset: number): void =>
    new DataView(words.buffer).setBigUint64(bytesPerWord * at, addressOf(buffer) + BigInt(offset), true)
  for (let slot = 0; slot < batchSlots; slot++) {
    const at = slot * mmsghdrLayout.words
    setPointer(headers, at + mmsghdrLayout.name, paths.buffer, bytesPerWord * slot * pathLayout.words)
    setPointer(
      headers,
      at + mmsghdrLayout.control,
      paths.buffer,
      bytesPerWord * (slot * pathLayout.words + pathLayout.control),
    )
    setPointer(headers, at + mmsghdrLayout.iovec, iovecs.buffer, bytesPerWord * slot * iovecLayout.words)
    setPointer(iovecs, slot * iovecLayout.words, memory, slot * slotBytes)
    headers[at + mmsghdrLayout.nameLength] = socketAddressBytes
    headers[at + mmsghdrLayout.controlLength] = controlBytes
    headers[at + mmsghdrLayout.iovecCount] = 1
    iovecs[slot * iovecLayout.words + iovecLayout.length] = maxDatagramBytes
  }
  return {
    headers,
    headersAddress: addressOf(headers.buffer),
    iovecs,
    paths,
    pathBytes: new Uint8Array(paths.buffer),
    buffers: Array.from({ length: batchSlots }, (_, slot) => Buffer.from(memory, slot * slotBytes, maxDatagramBytes)),
  }
}
