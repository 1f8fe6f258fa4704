// Tracks the ports that cannot be bound by the nginx instance that proxies TCP and UDP Services. One such port makes
// nginx reject its whole configuration, so the configuration generator omits the ports in this set until they are free.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'

/** The set of ports that cannot be bound. A port is written with its protocol, as in `TCP 5432`. */
export interface BusyPorts {
  has(port: string): boolean
  /**
   * Adds the busy ports to the set, after nginx has failed to load `wanted`. Both arguments are the text of an
   * nginx.conf. Each port of `wanted` is tested by binding it, except those of `running`, which nginx itself has bound.
   */
  find(wanted: string, running: string): Promise<void>
}

interface Listen {
  /** The protocol and port number, such as `TCP 5432`. */
  readonly port: string
  /** The IP address to bind, without brackets. */
  readonly host: string
  /** The port number alone, such as 5432. */
  readonly number: number
}

/** Matches directives such as `listen 80;` and `listen "[::]:53" udp;`. Captures the address, the port and ` udp`. */
const listenDirective = /^ *listen "?(?:\[?([\da-f:.]*?)\]?:)?(\d+)"?( udp)?[ ;]/gm

/** Returns the IP addresses and ports of the `listen` directives in an nginx configuration. */
export function listensOf(text: string): readonly Listen[] {
  return Array.from(text.matchAll(listenDirective), ([, host = '0.0.0.0', number, udp]) => ({
    port: `${udp ? 'UDP' : 'TCP'} ${number}`,
    host,
    number: Number(number),
  }))
}

/**
 * Creates an empty set. A busy port is checked again every `retryMs` until it is free. `onChange` is called when the
 * set changes.
 */
export function createBusyPorts(onChange: () => void, retryMs = 2000): BusyPorts {
  const busy = new Set<string>()
  const check = async (listen: Listen): Promise<void> => {
    const isBusy = !(await canBind(listen))
    if (isBusy) setTimeout(() => void check(listen), retryMs).unref()
    if (isBusy === busy.has(listen.port)) return
    if (isBusy) busy.add(listen.port)
    else busy.delete(listen.port)
    onChange()
  }
  return {
    has: (port) => busy.has(port),
    find: async (wanted, running) => {
      const runningPorts = new Set(listensOf(running).map(({ port }) => port))
      for (const listen of listensOf(wanted))
        if (!runningPorts.has(listen.port) && !busy.has(listen.port)) await check(listen)
    },
  }
}

async function canBind({ port, host, number }: Listen): Promise<boolean> {
  // Like nginx by default, bind an IPv6 address for IPv6 only, so that `::` does not conflict with `0.0.0.0`.
  const ipv6Only = host.includes(':')
  const socket = port.startsWith('UDP')
    ? createSocket({ type: ipv6Only ? 'udp6' : 'udp4', ipv6Only }).bind(number, host)
    : createServer((client) => client.destroy()).listen({ port: number, host, ipv6Only })
  const isOpen = await once(socket, 'listening').then(
    () => true,
    () => false,
  )
  await new Promise<void>((closed) => socket.close(() => closed()))
  return isOpen
}
