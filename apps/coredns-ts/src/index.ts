// The library entry point of `@kubewire/coredns-ts`, which runs the daemon's DNS server inside another program. Its
// types are written inline, so that they depend on no other package.

import { createDaemonLog } from './process/daemon-log.ts'
import { type RunningDaemon, serve } from './serve.ts'
import type { DnsServeOptions } from './serve-options.ts'
import { findFreePort } from './server/free-port.ts'

/**
 * Starts the DNS server that the coredns-ts daemon runs. Resolves once the server is listening. If the Corefile uses a
 * cluster, the server first waits for the initial lists from the API server, for at most `startup_timeout`.
 *
 * @throws Error when the Corefile is invalid, a plugin cannot start, or an address is in use
 */
export async function startDnsServer(options: {
  /** The text of a Corefile. */
  readonly corefile: string
  /** The port for server blocks that do not specify one. The default is 53, and 0 picks a free port. */
  readonly port?: number
  /** Your own plugins, made with `definePlugin` or `createPlugins` of `@kubewire/dns-core`. */
  readonly plugins?: readonly { readonly name: string; readonly summary: string }[]
  /** The cluster to connect to, unless the Corefile names one. The default is the cluster that the program runs in. */
  readonly cluster?: { readonly kubeconfig: string; readonly context?: string } | { readonly server: string }
  /** Receives the log output, one or more whole lines at a time. The default writes to standard output. */
  readonly log?: (lines: string) => void
}): Promise<{
  /** The listening addresses. The address `::` means all addresses, and the scheme `dns` means both UDP and TCP. */
  readonly addresses: readonly { readonly scheme: string; readonly address: string; readonly port: number }[]
  /**
   * Reports whether the server is open and every plugin is ready, like `/ready`. Until then, queries for cluster names
   * may get SERVFAIL.
   */
  isReady(): boolean
  /** Answers the queries in flight, then closes every socket and watch. */
  close(): Promise<void>
}> {
  const { corefile, port = 53, plugins = [], cluster } = options
  if (typeof corefile !== 'string') throw new Error('expected the text of a Corefile as corefile')
  const log = createDaemonLog(false, options.log ?? ((lines) => void process.stdout.write(lines)))
  let closing: Promise<void> | undefined
  const close = (): Promise<void> => {
    closing ??= started.then((serving) => serving.shutDown()).finally(() => log.flush())
    return closing
  }
  const started: Promise<RunningDaemon> = serve({
    conf: { text: corefile, fileName: 'Corefile' },
    defaultPort: port === 0 ? await findFreePort() : port,
    plugins: plugins as NonNullable<DnsServeOptions['plugins']>,
    ...(cluster && { cluster: toClusterAccess(cluster) }),
    extensionPath: '',
    udpBackendName: 'auto',
    workerCount: 1,
    // Fail if a port is in use, instead of sharing it through SO_REUSEPORT.
    requiresUnusedPorts: true,
    isQuiet: true,
    log,
    fatal(message) {
      log.fatal(message)
      close().catch((cause: unknown) => log.error(`failed to close the server: ${cause}`))
    },
  })
  const serving = await started
  const addresses = serving
    .server()
    .listeners.flatMap(({ scheme, bind, port }) =>
      (bind.length === 0 ? ['::'] : bind).map((address) => ({ scheme, address, port })),
    )
  return { addresses, isReady: () => closing === undefined && serving.server().notReady().length === 0, close }
}

function toClusterAccess(
  cluster: NonNullable<Parameters<typeof startDnsServer>[0]['cluster']>,
): NonNullable<DnsServeOptions['cluster']> {
  const { server, kubeconfig, context } = cluster as Partial<Record<'server' | 'kubeconfig' | 'context', string>>
  if (typeof server === 'string') return { endpoint: server }
  if (typeof kubeconfig !== 'string') throw new Error('expected { kubeconfig: PATH } or { server: URL } as cluster')
  return { kubeconfig: { file: kubeconfig, ...(context && { context }) } }
}
