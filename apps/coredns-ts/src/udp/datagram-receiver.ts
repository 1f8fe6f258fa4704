// Answers the datagrams of one UDP socket that listen-udp.ts has opened. A wildcard socket can serve server blocks with
// different `bind` addresses, so the address that a query was sent to selects its handler.

import type { Arrival } from '@kubewire/dns-core/internal'
import { normalizeAddress } from '@kubewire/dns-core/internal'
import { queryTransportOf } from '../metrics/count-requests.ts'
import { answerThroughPlugins } from '../query/answer-bytes.ts'
import { answerPreEncoded, logPreEncoded } from '../query/answer-pre-encoded.ts'
import type { ListenEndpoint } from '../query/endpoint.ts'
import type { DatagramAddresses, DatagramReceiver } from './udp-backend.ts'

/**
 * Returns the handler for the datagrams of one socket.
 *
 * @param currentEndpoint - returns the socket's address and port, with the running configuration's handlers
 * @param wildcardSeenByPlugins - the server address for a listener without `bind`: `::` if the machine has an IPv6
 * address, and otherwise `0.0.0.0`
 */
export function createDatagramReceiver(
  currentEndpoint: () => ListenEndpoint,
  family: 4 | 6,
  wildcardSeenByPlugins: string,
): DatagramReceiver {
  const queryTransport = queryTransportOf('udp', family)
  /**
   * Returns the `bind` address of the Corefile listener that a datagram is for, or an empty string for the wildcard.
   */
  const bindAddressOf = (addresses: DatagramAddresses): string => {
    const { address, handlersByAddress } = currentEndpoint()
    if (handlersByAddress.size === 1) return address
    const local = addresses.localAddress()
    return (
      [...handlersByAddress.keys()].find((bindAddress) => normalizeAddress(bindAddress) === normalizeAddress(local)) ??
      ''
    )
  }
  const arrivalOf = (addresses: DatagramAddresses, bindAddress: string): Arrival => {
    const { address, port } = addresses.client()
    // COMPAT: over UDP, plugins see the listening address as the server's address, even if that is the wildcard.
    const local = { address: bindAddress === '' ? wildcardSeenByPlugins : bindAddress, port: currentEndpoint().port }
    return { transport: 'udp', client: { address: normalizeAddress(address), port }, local }
  }
  return {
    // The fast path: writes the cached bytes of an earlier reply to `replyBuffer`, and returns their length, or 0 if it
    // has none. `reusesPreviousEndTime` makes the previous query's end time this query's start time, which saves a
    // clock read.
    answerPreEncoded(message, length, replyBuffer, reusesPreviousEndTime, addresses) {
      const bindAddress = bindAddressOf(addresses)
      const { queryHandler } = currentEndpoint().handlerAt(bindAddress)
      const written = answerPreEncoded(
        queryHandler,
        message,
        length,
        queryTransport,
        replyBuffer,
        reusesPreviousEndTime,
        addresses,
      )
      // The fast path skips the plugins, so it sets `logger` if the `log` plugin still has to log this query.
      if (written > 0 && queryHandler.preEncodedCache.logger !== undefined)
        logPreEncoded(queryHandler, message.subarray(0, length), arrivalOf(addresses, bindAddress))
      return written
    },
    answer(message, addresses, target) {
      const bindAddress = bindAddressOf(addresses)
      answerThroughPlugins(
        currentEndpoint().handlerAt(bindAddress).queryHandler,
        message,
        arrivalOf(addresses, bindAddress),
        target,
      )
    },
    onError: (cause) =>
      currentEndpoint().handlerAt('').queryHandler.errorBoundary.report(`udp port ${currentEndpoint().port}`, cause),
  }
}
