// What the steps of a sync work with.

import type { ObjectKey } from '@kubewire/kube-model'
import type { RouteIndex } from '@kubewire/nginx-gen/gateway'
import type { StateRenderer } from '@kubewire/nginx-gen/quarantine'
import type { DataPush } from '../nginx/data-push.ts'
import type { NginxFiles } from '../nginx/nginx-files.ts'
import type { NginxProcess } from '../nginx/nginx-process.ts'
import type { SearchParts } from './set-aside.ts'

/** What the synchroniser works with. */
export interface SyncParts extends SearchParts {
  readonly files: NginxFiles
  readonly nginx: NginxProcess
  readonly push: DataPush
  /** With Gateway API: a second renderer for parts of the cluster, which leaves the caches of the first alone. */
  readonly gateway?: { readonly renderer: StateRenderer; readonly index: RouteIndex } | undefined
  /** Configuration of an nginx that runs already, whose data is not known. */
  readonly found: string | undefined
  /** Most reloads per second (`--sync-rate-limit`). */
  readonly reloadsPerSecond: number
  readonly pushRetries: number
  /** How long before a reload clients are asked to open new connections; 0 is not at all. */
  readonly drainMs: number
  /** Waits for what a rendering asked for and did not find yet; whether it should ask again. */
  readonly settle: () => Promise<boolean>
  /** Referenced Secrets that have not been read yet. */
  readonly unreadSecrets: () => ReadonlySet<ObjectKey>
  /** Looks up the names of ExternalName Services. */
  readonly resolveNames: (names: readonly string[]) => Promise<void>
  /** Whether a push has failed and all data is due again. */
  readonly takeRetry: () => boolean
  /** All that is not set aside is in force, by a reload or as data. */
  readonly onAccepted: () => void
  readonly onReload: (outcome: { readonly isAccepted: boolean; readonly reasons: readonly string[] }) => void
}
