// The options of `serve`, which runs the DNS server in this process. They come from the command-line flags (main.ts),
// or from a program that embeds the server through `startDnsServer` (index.ts).

import type { ClusterAccess, PluginDefinition } from '@kubewire/dns-core'
import type { CorefileText } from './config/corefile-files.ts'
import type { DaemonLog } from './process/daemon-log.ts'
import type { WorkerGroup } from './workers/join-group.ts'

export interface DnsServeOptions {
  /** The path of the Corefile, or its text. */
  readonly conf: string | CorefileText
  /** Plugins to register in addition to those that the `extensionPath` module defines. */
  readonly plugins?: readonly PluginDefinition<unknown>[]
  /** The API server for plugins whose Corefile directive does not name one. */
  readonly cluster?: Pick<ClusterAccess, 'kubeconfig' | 'endpoint'>
  /** The port of server blocks that name none. */
  readonly defaultPort: number
  /** Omit the startup lines, which list the served zones and the version. */
  readonly isQuiet: boolean
  /** The path of an ES module that defines additional plugins, or an empty string for none. */
  readonly extensionPath: string
  /** The UDP implementation: `dgram` (Node's sockets), `batched` (calls libc), or `auto` (`batched` if available). */
  readonly udpBackendName: string
  /** The connection to the other worker processes. Only set if `-workers N` has started several processes. */
  readonly workerGroup?: WorkerGroup
  readonly log: DaemonLog
  /** The number of server processes, from which this process derives its share of the memory limit. */
  readonly workerCount: number
  /** Fail at startup if a port is already in use. By default, ports are shared through SO_REUSEPORT, as in CoreDNS. */
  readonly requiresUnusedPorts?: boolean
  /** Called once the plugins have started, before the initial lists arrive from the API server. */
  onPluginsStarted?(): void
  /** Called when the server cannot continue, such as when the `loop` plugin detects a forwarding loop. */
  fatal(message: string): void
}
