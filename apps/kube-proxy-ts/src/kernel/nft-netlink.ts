// Finds, creates and deletes nftables tables and chains through netlink. For the same work, nft first reads every chain
// of the node, and starts again after any commit. Beside a large iptables-nft table, that may never end.
// Source: Linux include/uapi/linux/netfilter/nf_tables.h.

import { constants } from 'node:os'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { getSystemErrorName } from 'node:util'
import type { IpFamily } from '@kubewire/kube-model'
import { createCommandQueue } from './command-queue.ts'
import type { CommitMonitor } from './commit-monitor.ts'
import { loadNetlink, type NetlinkSocket } from './netlink.ts'
import {
  aligned,
  encodeAttribute,
  encodeRequests,
  findAttribute,
  headerBytes,
  headerOffsets,
  NLM_F,
  NLMSG,
  notFound,
  valueOffset,
} from './netlink-messages.ts'

/** Each change is one transaction, which other programs' commits do not restart. */
export interface NftNetlink {
  hasTable(family: IpFamily, table: string): Promise<boolean>
  /** Leaves an existing table as it is. */
  createTable(family: IpFamily, table: string, comment: string): Promise<void>
  /** A missing table is not an error. */
  deleteTable(family: IpFamily, table: string): Promise<void>
  /** Returns the names of a table's chains. If a commit changes the chains meanwhile, some may be missing. */
  listChains(family: IpFamily, table: string): Promise<readonly string[]>
  /** Changes nothing if one of the chains is missing. */
  flushChains(family: IpFamily, table: string, chains: readonly string[]): Promise<void>
  /** Changes nothing if one of the chains is missing or still referenced. */
  deleteChains(family: IpFamily, table: string, chains: readonly string[]): Promise<void>
}

const NFNL_SUBSYS_NFTABLES = 10
const NFNL_MSG = { BATCH_BEGIN: 0x10, BATCH_END: 0x11 }
// Message types: the subsystem in the high byte, and a value of enum nf_tables_msg_types below it.
const NFT_MSG = { NEWTABLE: 0xa00, GETTABLE: 0xa01, DELTABLE: 0xa02, GETCHAIN: 0xa04, DELCHAIN: 0xa05, DELRULE: 0xa08 }
const NFTA_TABLE = { NAME: 1, USERDATA: 6 }
const NFTA_CHAIN = { TABLE: 1, NAME: 3 }
const NFTA_RULE = { TABLE: 1, CHAIN: 2 }
/** The type of a comment in a table's user data, from libnftnl's udata.h. */
const NFTNL_UDATA_TABLE_COMMENT = 0
/** The offset of `res_id` in a message, which names the subsystem of a batch. */
const subsystemOffset = 18
const { EBUSY, EEXIST, ENOENT } = constants.errno

/** Returns `undefined` without `node:ffi`, and if the kernel has no nftables or denies access to it. */
export function openNftNetlink(monitor: CommitMonitor): NftNetlink | undefined {
  // The monitor reads the generation in the same way.
  if (monitor.epoch() === undefined) return undefined
  // The socket is never closed, because that blocks for as long as another transaction is running.
  const socket = loadNetlink()()
  const { enqueue } = createCommandQueue()
  const commit = async (messages: Buffer, allowedErrors: readonly number[]): Promise<void> => {
    const batch = Buffer.concat([encodeBatchMark(NFNL_MSG.BATCH_BEGIN), messages, encodeBatchMark(NFNL_MSG.BATCH_END)])
    await monitor.write(
      () => enqueue(() => exchange(socket, batch, allowedErrors)),
      (hasSucceeded) => (hasSucceeded ? 1 : 0),
    )
  }
  const tableName = (table: string): string => encodeText(NFTA_TABLE.NAME, table)
  return {
    hasTable: (family, table) =>
      enqueue(() => exchange(socket, encodeRequests(NFT_MSG.GETTABLE, 0, family, [tableName(table)]), [ENOENT])),
    createTable(family, table, comment) {
      const text = Buffer.from(`${comment}\0`)
      const userData = Buffer.concat([Buffer.of(NFTNL_UDATA_TABLE_COMMENT, text.length), text])
      const payload = tableName(table) + encodeAttribute(NFTA_TABLE.USERDATA, userData).toString('latin1')
      return commit(encodeRequests(NFT_MSG.NEWTABLE, NLM_F.CREATE | NLM_F.EXCL, family, [payload]), [EEXIST])
    },
    deleteTable: (family, table) => commit(encodeRequests(NFT_MSG.DELTABLE, 0, family, [tableName(table)]), [ENOENT]),
    async listChains(family, table) {
      const chains: string[] = []
      const collect = (message: Buffer): void => {
        if (decodeText(message, NFTA_CHAIN.TABLE) === table) chains.push(decodeText(message, NFTA_CHAIN.NAME))
      }
      await enqueue(() => exchange(socket, encodeRequests(NFT_MSG.GETCHAIN, NLM_F.DUMP, family, ['']), [], collect))
      return chains
    },
    flushChains(family, table, chains) {
      const payloads = chains.map((chain) => encodeText(NFTA_RULE.TABLE, table) + encodeText(NFTA_RULE.CHAIN, chain))
      return commit(encodeRequests(NFT_MSG.DELRULE, 0, family, payloads), [ENOENT])
    },
    deleteChains(family, table, chains) {
      const payloads = chains.map((chain) => encodeText(NFTA_CHAIN.TABLE, table) + encodeText(NFTA_CHAIN.NAME, chain))
      return commit(encodeRequests(NFT_MSG.DELCHAIN, 0, family, payloads), [ENOENT, EBUSY])
    },
  }
}

/**
 * Sends requests and passes the replies to `onMessage`. Resolves to false if the kernel reports one of `allowedErrors`,
 * and rejects for any other error.
 */
async function exchange(
  socket: NetlinkSocket,
  requests: Buffer,
  allowedErrors: readonly number[],
  onMessage?: (message: Buffer) => void,
): Promise<boolean> {
  // Discard what a failed exchange has left unread.
  while (socket.receive() !== undefined) await nextTurn()
  await socket.sendInBackground(requests)
  let hasSucceeded = true
  for (let data = socket.receive(); data !== undefined; data = socket.receive()) {
    for (const message of splitMessages(data)) {
      const type = message.readUInt16LE(headerOffsets.type)
      if (type !== NLMSG.ERROR && type !== NLMSG.DONE) {
        onMessage?.(message)
        continue
      }
      const code = message.readInt32LE(headerOffsets.errorCode)
      if (code === 0) continue
      if (!allowedErrors.includes(-code)) throw new Error(`nftables request failed: ${getSystemErrorName(code)}`)
      hasSucceeded = false
    }
    await nextTurn()
  }
  return hasSucceeded
}

function* splitMessages(datagram: Buffer): Generator<Buffer> {
  for (let offset = 0; offset < datagram.length;) {
    const end = offset + Math.max(datagram.readUInt32LE(offset), headerBytes)
    yield datagram.subarray(offset, end)
    offset = aligned(end)
  }
}

/** Encodes the start or end of a transaction. The kernel ignores the IP family of these messages. */
function encodeBatchMark(type: number): Buffer {
  const message = encodeRequests(type, 0, 4, [''])
  message.writeUInt16BE(NFNL_SUBSYS_NFTABLES, subsystemOffset)
  return message
}

function encodeText(type: number, text: string): string {
  return encodeAttribute(type, Buffer.from(`${text}\0`, 'latin1')).toString('latin1')
}

function decodeText(message: Buffer, type: number): string {
  const offset = findAttribute(message, headerBytes, message.length, type)
  if (offset === notFound) return ''
  return message.toString('latin1', valueOffset(offset), message.indexOf(0, valueOffset(offset)))
}
