// What the daemon is started with.

import type { ClusterAccess, PluginDefinition } from '@kubewire/dns-core'
import type { CorefileText } from './config/corefile-files.ts'
import type { DaemonLog } from './process/daemon-log.ts'
import type { Group } from './workers/join-group.ts'

/** What the daemon is started with. */
export interface ServeOptions {
  /** The path of the Corefile, or its text. */
  readonly conf: string | CorefileText
  /** In addition to those of the extension. */
  readonly plugins?: readonly PluginDefinition<unknown>[]
  /** For plugins whose directives name no API server. */
  readonly cluster?: Pick<ClusterAccess, 'kubeconfig' | 'endpoint'>
  readonly defaultPort: number
  readonly isQuiet: boolean
  /** The file of `-extension`, or empty. */
  readonly extension: string
  /** `auto`, `dgram` or `batched`. */
  readonly udpBackend: string
  /** The other processes that serve with this one. */
  readonly group?: Group
  readonly log: DaemonLog
  readonly workers: number
  /** Fails if a port is in use. A daemon shares its ports, as CoreDNS does. */
  readonly isExclusive?: boolean
  /** Called once the plugins have started, before their first lists arrive. */
  onLoaded?(): void
  /** Called when the process has to end at once. */
  fatal(message: string): void
}
