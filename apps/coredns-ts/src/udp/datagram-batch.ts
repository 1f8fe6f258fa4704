// Memory that the kernel fills with up to 64 datagrams at once and sends as many replies from: `struct mmsghdr`, `iovec`,
// addresses, control messages and bytes for both directions, laid out once. One batch serves all sockets of a process,
// because nothing stays in it after `flush`.

import type { PeerAddress } from '@kubewire/dns-core'
import { type Libc, linux } from '../sockets/libc.ts'
import { decodeIpAddress, decodeSocketAddress, socketAddressBytes } from '../sockets/socket-address.ts'

/** Datagrams of one system call. */
const batchSlots = 64

// Offsets in 32-bit words. `struct mmsghdr` begins with a `struct msghdr` (recvmmsg(2), 64-bit).
const header = { words: 16, name: 0, nameLength: 2, iovec: 4, iovecCount: 6, control: 8, controlLength: 10, length: 14 }
const iovec = { words: 4, length: 2 }
// A path is the client's socket address, then a control message with `in_pktinfo` or `in6_pktinfo` (ip(7), ipv6(7)).
const path = { words: 18, control: 8, data: 12 }
const controlBytes = 40

/** A datagram may be as large as UDP allows. Pages never touched take no memory. */
const maxDatagram = 65_536
// Slots must not begin at equal places of the processor's caches.
const slotBytes = maxDatagram + 192

/** What is needed to reply to a datagram after its batch is gone: the words of its path, then its control length. */
export type ReturnPath = readonly number[]

/** Both directions, and the received datagram that is being handled. */
export class DatagramBatch {
  /** The selected datagram, followed by stale bytes. */
  message: Buffer
  /** Room for the next reply. */
  out: Buffer
  private readonly libc: Libc
  private readonly incoming: Slots
  private readonly outgoing: Slots
  private received = 0
  private selected = 0
  private queued = 0

  constructor(libc: Libc) {
    this.libc = libc
    this.incoming = layOut(libc)
    this.outgoing = layOut(libc)
    this.message = this.incoming.buffers[0] as Buffer
    this.out = this.outgoing.buffers[0] as Buffer
  }

  /** Reads what has arrived; the number of datagrams. */
  receive(fd: number): number {
    const { headers, headersAt } = this.incoming
    for (let at = 0; at < this.received * header.words; at += header.words) {
      headers[at + header.nameLength] = socketAddressBytes
      headers[at + header.controlLength] = controlBytes
    }
    this.received = Math.max(0, this.libc.recvmmsg(fd, headersAt, batchSlots, linux.MSG_DONTWAIT, null))
    return this.received
  }

  /** Selects a received datagram; its length. */
  select(slot: number): number {
    this.selected = slot
    this.message = this.incoming.buffers[slot] as Buffer
    return this.incoming.headers[slot * header.words + header.length] as number
  }

  sender(): PeerAddress {
    return decodeSocketAddress(this.incoming.pathBytes, 4 * this.selected * path.words)
  }

  /** Where the selected datagram was sent to, if its socket asks for that. */
  localAddress(): string | undefined {
    const { paths, pathBytes } = this.incoming
    const at = this.selected * path.words
    if (this.controlLength() === 0) return undefined
    return isIpv4(paths, at)
      ? decodeIpAddress(pathBytes, 4 * (at + path.data + 2), 4)
      : decodeIpAddress(pathBytes, 4 * (at + path.data), 6)
  }

  returnPath(): ReturnPath {
    const words = new Array<number>(path.words + 1)
    for (let i = 0; i < path.words; i++) words[i] = this.incoming.paths[this.selected * path.words + i] as number
    words[path.words] = this.controlLength()
    return words
  }

  /** Queues the first bytes of `out` as the reply to the selected datagram, or to an earlier one. */
  queue(length: number, earlier?: ReturnPath): void {
    const { headers, iovecs, paths, buffers } = this.outgoing
    const slot = this.queued++
    const to = slot * path.words
    if (earlier === undefined) {
      const from = this.selected * path.words
      for (let i = 0; i < path.words; i++) paths[to + i] = this.incoming.paths[from + i] as number
    } else for (let i = 0; i < path.words; i++) paths[to + i] = earlier[i] as number
    // Routing chooses the interface, except for a link-local source address (fe80::/10).
    if (isIpv4(paths, to)) paths[to + path.data] = 0
    else if (((paths[to + path.data] as number) & 0xc0ff) !== 0x80fe) paths[to + path.data + 4] = 0
    headers[slot * header.words + header.controlLength] = earlier?.[path.words] ?? this.controlLength()
    iovecs[slot * iovec.words + iovec.length] = length
    this.out = buffers[this.queued % batchSlots] as Buffer
  }

  /** Sends the queued replies. What the kernel refuses or has no room for is lost, as on a full network. */
  flush(fd: number): void {
    const { queued, outgoing } = this
    this.queued = 0
    this.out = outgoing.buffers[0] as Buffer
    for (let at = 0; at < queued; ) {
      const headers = at === 0 ? outgoing.headersAt : outgoing.headersAt + BigInt(4 * at * header.words)
      at += Math.max(1, this.libc.sendmmsg(fd, headers, queued - at, linux.MSG_DONTWAIT))
    }
  }

  private controlLength(): number {
    return this.incoming.headers[this.selected * header.words + header.controlLength] as number
  }
}

function isIpv4(paths: Int32Array, at: number): boolean {
  return ((paths[at] as number) & 0xffff) === linux.AF_INET
}

/** One direction. */
interface Slots {
  readonly headers: Int32Array
  readonly headersAt: bigint
  readonly iovecs: Int32Array
  readonly paths: Int32Array
  readonly pathBytes: Uint8Array
  readonly buffers: readonly Buffer[]
}

function layOut({ addressOf }: Libc): Slots {
  const [headers, iovecs, paths] = [header, iovec, path].map(
    ({ words }) => new Int32Array(new ArrayBuffer(4 * words * batchSlots)),
  ) as [Int32Array<ArrayBuffer>, Int32Array<ArrayBuffer>, Int32Array<ArrayBuffer>]
  const memory = new ArrayBuffer(batchSlots * slotBytes)
  const point = (words: Int32Array, at: number, buffer: ArrayBuffer, offset: number): void =>
    new DataView(words.buffer).setBigUint64(4 * at, addressOf(buffer) + BigInt(offset), true)
  for (let slot = 0; slot < batchSlots; slot++) {
    const at = slot * header.words
    point(headers, at + header.name, paths.buffer, 4 * slot * path.words)
    point(headers, at + header.control, paths.buffer, 4 * (slot * path.words + path.control))
    point(headers, at + header.iovec, iovecs.buffer, 4 * slot * iovec.words)
    point(iovecs, slot * iovec.words, memory, slot * slotBytes)
    headers[at + header.nameLength] = socketAddressBytes
    headers[at + header.controlLength] = controlBytes
    headers[at + header.iovecCount] = 1
    iovecs[slot * iovec.words + iovec.length] = maxDatagram
  }
  return {
    headers,
    headersAt: addressOf(headers.buffer),
    iovecs,
    paths,
    pathBytes: new Uint8Array(paths.buffer),
    buffers: Array.from({ length: batchSlots }, (_, slot) => Buffer.from(memory, slot * slotBytes, maxDatagram)),
  }
}
