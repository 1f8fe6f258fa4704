// Watches the metadata of all Secrets except Helm's release data, so that the Secret cache (referenced-secrets.ts)
// learns which ones have changed. If the watch is forbidden (403), the cache is notified and watches Secrets by name
// instead. This watch is still retried, because an API server that is starting forbids everything for a moment.

import { type Log, systemClock } from '@kubewire/daemon-kit'
import type { Cluster, Informer } from '@kubewire/informer'
import { Secrets } from '@kubewire/informer/resources'
import type { KubeObject } from '@kubewire/kube-model'
import { createLoggingInformer } from './logging-informer.ts'

/** The scope of the watch, and its callbacks. */
export interface SecretMetadataOptions {
  readonly cluster: Cluster
  readonly namespace: string | undefined
  readonly log: Log
  /** Called with the metadata of a Secret that was added, updated or deleted. */
  readonly onEvent: (object: KubeObject) => void
  /** Called with true when the watch has synced, and with false when it is found to be forbidden. */
  readonly onAccessDetermined: (isAllowed: boolean) => void
}

/** The running watch. `informer` is replaced each time a forbidden watch is retried. */
export interface SecretMetadataWatch {
  readonly informer: Informer<KubeObject>
  close(): Promise<void>
}

const maxRetryMs = 60_000
/** After this many 403s in one series, a watch that had already synced counts as forbidden. */
const maxDenials = 4
/** A 403 that comes longer than this after the previous one starts a new series. */
const maxDenialGapMs = 2 * maxRetryMs

/** Starts the watch. While it is forbidden, it is restarted with exponential back-off. */
export function watchSecretMetadata({
  cluster,
  namespace,
  log,
  onEvent,
  onAccessDetermined,
}: SecretMetadataOptions): SecretMetadataWatch {
  const scope = {
    ...(namespace === undefined ? {} : { namespace }),
    metadataOnly: true,
    fieldSelector: 'type!=helm.sh/release.v1',
  }
  let timer: NodeJS.Timeout | undefined
  let retryMs = 1000
  const start = (): Informer<KubeObject> => {
    const newInformer = createLoggingInformer('Secret', cluster.source<KubeObject>(Secrets as never, scope), log)
    let denials = 0
    let deniedAtMs = 0
    newInformer.errors$.subscribe((error) => {
      if (error.status?.code !== 403) return
      if (systemClock.nowMs() - deniedAtMs > maxDenialGapMs) denials = 0
      denials++
      deniedAtMs = systemClock.nowMs()
      // An informer that has synced retries a few 403s by itself. One that has not is replaced after its first 403.
      if (newInformer.hasSynced && denials < maxDenials) return
      void newInformer.close()
      onAccessDetermined(false)
      restartLater()
    })
    newInformer.events$.subscribe(({ object }) => onEvent(object))
    newInformer.start()
    // The promise rejects if the informer is closed first, which is ignored.
    newInformer.synced().then(
      () => onAccessDetermined(true),
      () => {},
    )
    return newInformer
  }
  const restartLater = (): void => {
    retryMs = Math.min(2 * retryMs, maxRetryMs)
    clearTimeout(timer)
    timer = setTimeout(() => {
      informer = start()
    }, retryMs)
  }
  let informer = start()
  return {
    get informer() {
      return informer
    },
    close: () => {
      clearTimeout(timer)
      return informer.close()
    },
  }
}
