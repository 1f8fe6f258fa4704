// Reads the nftables generation: a number that the kernel increments for every commit in the network namespace,
// whichever table it changes. That includes the commits of iptables-nft.

import { loadNetlink, type NetlinkSocket } from './netlink.ts'

// Message types of NFNL_SUBSYS_NFTABLES, from linux/netfilter/nf_tables.h.
const NFT_MSG_NEWGEN = 0x0a0f
const NFT_MSG_GETGEN = 0x0a10
const NLM_F_REQUEST = 1
/** The size of an nlmsghdr and an nfgenmsg. */
const headerBytes = 20
/** NFTA_GEN_ID is the reply's first attribute. Its value follows its length and type. */
const generationOffset = headerBytes + 4

/** Returns a function that reads the generation, or gives `undefined` if it cannot, such as without `node:ffi`. */
export function createGenerationReader(): () => number | undefined {
  const request = Buffer.alloc(headerBytes)
  request.writeUInt32LE(headerBytes, 0)
  request.writeUInt16LE(NFT_MSG_GETGEN, 4)
  request.writeUInt16LE(NLM_F_REQUEST, 6)
  let socket: NetlinkSocket | undefined
  let isFirstCall = true
  return () => {
    try {
      if (isFirstCall) {
        isFirstCall = false
        socket = loadNetlink()()
      }
      socket?.send(request)
      const reply = socket?.receive()
      return reply?.readUInt16LE(4) === NFT_MSG_NEWGEN ? reply.readUInt32BE(generationOffset) : undefined
    } catch {
      return undefined
    }
  }
}
