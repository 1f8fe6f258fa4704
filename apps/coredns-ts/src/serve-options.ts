// The options of `serve`. main.ts builds them from the flags, and index.ts from the arguments of `startDnsServer`.

import type { ClusterAccess, PluginDefinition } from '@kubewire/dns-core'
import type { CorefileText } from './config/corefile-files.ts'
import type { DaemonLog } from './process/daemon-log.ts'
import type { Group } from './workers/join-group.ts'

export interface DnsServeOptions {
  /** The path of the Corefile, or its text. */
  readonly conf: string | CorefileText
  /** Plugins to register in addition to those of the extension file. */
  readonly plugins?: readonly PluginDefinition<unknown>[]
  /** The API server for plugins whose Corefile directive does not name one. */
  readonly cluster?: Pick<ClusterAccess, 'kubeconfig' | 'endpoint'>
  readonly defaultPort: number
  readonly isQuiet: boolean
  /** The path of `-extension`, or an empty string. */
  readonly extension: string
  /** `auto`, `dgram` or `batched`. */
  readonly udpBackend: string
  /** The connection to the other worker processes. Only set in a worker of `-workers`. */
  readonly group?: Group
  readonly log: DaemonLog
  readonly workers: number
  /** Fail at startup if a port is already in use. By default, ports are shared through SO_REUSEPORT, as in CoreDNS. */
  readonly isExclusive?: boolean
  /** Called once the plugins have started, before the initial lists arrive from the API server. */
  onLoaded?(): void
  /** Called when the server cannot continue, such as when the `loop` plugin detects a forwarding loop. */
  fatal(message: string): void
}
