// A listening TCP socket on a raw file descriptor, used when the server calls libc directly instead of using Node's
// sockets (`-udp-backend batched`).

import type { PeerAddress } from '@kubewire/dns-core'
import { bindTcpDescriptor, callOrThrow } from './bind-descriptor.ts'
import { DescriptorSocket } from './descriptor-socket.ts'
import { type Libc, linux, systemError } from './libc.ts'
import type { EpollSet } from './poll-set.ts'
import { decodeSocketAddress, socketAddressBytes } from './socket-address.ts'
import { listenBacklog, type StreamListener, type StreamListenerEvents } from './stream-socket.ts'

/**
 * How long to stop accepting after an error such as EMFILE. The socket stays readable, so retrying at once would spin.
 */
const pauseMs = 100
/**
 * The maximum number of connections accepted per turn of the event loop, so that a long accept queue does not starve
 * UDP.
 */
const acceptsPerTurn = 32

/**
 * Binds and listens, and passes each connection to `events.onConnection`. `epollSet` watches the
 * accepted connections. Rejects if `bind` or `listen` fails.
 */
export async function listenDescriptor(
  libc: Libc,
  epollSet: EpollSet,
  bindAddress: PeerAddress,
  events: StreamListenerEvents,
): Promise<StreamListener> {
  const fd = bindTcpDescriptor(libc, bindAddress)
  try {
    callOrThrow(libc, 'listen', bindAddress, () => libc.listen(fd, listenBacklog))
  } catch (error) {
    libc.close(fd)
    throw error
  }
  const sockaddr = new Uint8Array(socketAddressBytes)
  const sockaddrLength = new Int32Array(1)
  // The kernel overwrites `sockaddrLength` with the size of the address, so it is reset before each call.
  const localAddressOf = (socketFd: number): PeerAddress => {
    sockaddrLength[0] = sockaddr.length
    libc.getsockname(socketFd, sockaddr, sockaddrLength)
    return decodeSocketAddress(sockaddr, 0)
  }
  // Stops accepting: it cancels the wait for connections or, during a pause, the timer that would resume that wait.
  let stopAccepting: () => void
  const startAccepting = (): void => {
    stopAccepting = libc.onReadable(fd, acceptQueuedConnections)
  }
  const acceptQueuedConnections = (): void => {
    for (let count = 0; count < acceptsPerTurn; count++) {
      sockaddrLength[0] = sockaddr.length
      const socketFd = libc.accept(fd, sockaddr, sockaddrLength, linux.SOCK_NONBLOCK | linux.SOCK_CLOEXEC)
      if (socketFd < 0) {
        // After a connection, a failure normally means an empty queue. Otherwise the next turn starts with that error.
        if (count > 0) return
        // Unlike an empty queue (EAGAIN) or a client that gave up (ECONNABORTED), any other error may persist.
        // A wrong `errno` costs one pause or one more turn, while the connections wait in the queue.
        const errno = libc.errno()
        if (errno !== linux.EAGAIN && errno !== linux.ECONNABORTED)
          pauseAndReport(systemError(errno, 'accept', bindAddress))
        return
      }
      const remote = decodeSocketAddress(sockaddr, 0)
      events.onConnection(new DescriptorSocket(libc, epollSet, socketFd, remote, localAddressOf(socketFd)))
    }
  }
  const pauseAndReport = (error: Error): void => {
    stopAccepting()
    const timer = setTimeout(startAccepting, pauseMs)
    stopAccepting = () => clearTimeout(timer)
    events.onError(error)
  }
  startAccepting()
  return {
    port: localAddressOf(fd).port,
    close() {
      stopAccepting()
      libc.close(fd)
    },
  }
}
