// Entry of `@kubewire/coredns-ts`: the daemon's server, inside another program. Its types name no other package.

import { createDaemonLog } from './process/daemon-log.ts'
import { type Serving, serve } from './serve.ts'
import type { ServeOptions } from './serve-options.ts'
import { freePort } from './server/free-port.ts'

/**
 * Starts the server that the coredns-ts daemon runs. It resolves once the server listens, which is after the first lists
 * of the cluster have arrived, or after `startup_timeout`.
 *
 * @throws Error when the Corefile is invalid, a plugin cannot start, or an address is in use
 */
export async function startDnsServer(options: {
  /** The text of a Corefile. */
  readonly corefile: string
  /** The port of server blocks that name none. The default is 53, and 0 picks a free one. */
  readonly port?: number
  /** Your own plugins, made with `definePlugin` or `createPlugins` of `@kubewire/dns-core`. */
  readonly plugins?: readonly { readonly name: string; readonly summary: string }[]
  /** The cluster, unless the Corefile names one. The default is the one that the program runs in. */
  readonly cluster?: { readonly kubeconfig: string; readonly context?: string } | { readonly server: string }
  /** Receives the log, as whole lines. The default is standard output. */
  readonly log?: (lines: string) => void
}): Promise<{
  /** Where it listens. The address `::` stands for all addresses, and the scheme `dns` for both UDP and TCP. */
  readonly addresses: readonly { readonly scheme: string; readonly address: string; readonly port: number }[]
  /** Whether it is open and every plugin is ready, as `/ready` would say. Until then, cluster names may get SERVFAIL. */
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
  const started: Promise<Serving> = serve({
    conf: { text: corefile, fileName: 'Corefile' },
    defaultPort: port === 0 ? await freePort() : port,
    plugins: plugins as NonNullable<ServeOptions['plugins']>,
    ...(cluster && { cluster: accessOf(cluster) }),
    extension: '',
    udpBackend: 'auto',
    workers: 1,
    isExclusive: true,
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

function accessOf(
  cluster: NonNullable<Parameters<typeof startDnsServer>[0]['cluster']>,
): NonNullable<ServeOptions['cluster']> {
  const { server, kubeconfig, context } = cluster as Partial<Record<'server' | 'kubeconfig' | 'context', string>>
  if (typeof server === 'string') return { endpoint: server }
  if (typeof kubeconfig !== 'string') throw new Error('expected { kubeconfig: PATH } or { server: URL } as cluster')
  return { kubeconfig: { file: kubeconfig, ...(context && { context }) } }
}
