// Tracks the ports that cannot be bound by the nginx instance that proxies TCP and UDP Services. One such port makes
// nginx reject its whole configuration, so the configuration generator omits the ports in this set until they are free.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'

/** The set of ports that cannot be bound. A port is written with its protocol, as in `TCP 5432`. */
export interface BusyPorts {
  has(port: string): boolean
  /**
   * Adds the busy ports to the set, after nginx has failed to load `failedConfigText`. Both arguments are the text of
   * an nginx.conf. Each port of `failedConfigText` is tested by binding it, except those of `runningConfigText`, which
   * nginx itself has bound.
   */
  probeConfigPorts(failedConfigText: string, runningConfigText: string): Promise<void>
}

interface ListenDirectiveAddress {
  /** The protocol and port number, such as `TCP 5432`. */
  readonly protocolAndPort: string
  /** The IP address to bind, without brackets. */
  readonly host: string
  /** The port number alone, such as 5432. */
  readonly portNumber: number
}

/** Matches directives such as `listen 80;` and `listen "[::]:53" udp;`. Captures the address, the port and ` udp`. */
const listenDirective = /^ *listen "?(?:\[?([\da-f:.]*?)\]?:)?(\d+)"?( udp)?[ ;]/gm

/** Returns the IP addresses and ports of the `listen` directives in an nginx configuration. */
export function parseListenDirectives(text: string): readonly ListenDirectiveAddress[] {
  return Array.from(text.matchAll(listenDirective), ([, host = '0.0.0.0', number, udp]) => ({
    protocolAndPort: `${udp ? 'UDP' : 'TCP'} ${number}`,
    host,
    portNumber: Number(number),
  }))
}

/**
 * Creates an empty set. A busy port is checked again every `retryMs` until it is free. `onChange` is called when the
 * set changes.
 */
export function createBusyPorts(onChange: () => void, retryMs = 2000): BusyPorts {
  const busy = new Set<string>()
  const check = async (listen: ListenDirectiveAddress): Promise<void> => {
    const isBusy = !(await canBind(listen))
    if (isBusy) setTimeout(() => void check(listen), retryMs).unref()
    if (isBusy === busy.has(listen.protocolAndPort)) return
    if (isBusy) busy.add(listen.protocolAndPort)
    else busy.delete(listen.protocolAndPort)
    onChange()
  }
  return {
    has: (port) => busy.has(port),
    probeConfigPorts: async (failedConfigText, runningConfigText) => {
      const runningPorts = new Set(
        parseListenDirectives(runningConfigText).map(({ protocolAndPort }) => protocolAndPort),
      )
      for (const listen of parseListenDirectives(failedConfigText))
        if (!runningPorts.has(listen.protocolAndPort) && !busy.has(listen.protocolAndPort)) await check(listen)
    },
  }
}

async function canBind({ protocolAndPort, host, portNumber }: ListenDirectiveAddress): Promise<boolean> {
  // Like nginx by default, bind an IPv6 address for IPv6 only, so that `::` does not conflict with `0.0.0.0`.
  const ipv6Only = host.includes(':')
  const socket = protocolAndPort.startsWith('UDP')
    ? createSocket({ type: ipv6Only ? 'udp6' : 'udp4', ipv6Only }).bind(portNumber, host)
    : createServer((client) => client.destroy()).listen({ port: portNumber, host, ipv6Only })
  const isOpen = await once(socket, 'listening').then(
    () => true,
    () => false,
  )
  await new Promise<void>((closed) => socket.close(() => closed()))
  return isOpen
}
