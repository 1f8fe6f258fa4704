// Logs the list and watch errors of a daemon's informers. Repeats of an error message are suppressed until a watch
// reopens, so that retries do not flood the log. Common errors come with a hint on how to fix them.

import type { ResourceSource, WatchError } from '@kubewire/informer'
import type { KubeObject } from '@kubewire/kube-model'

/** The callbacks that log the failures of one resource. */
export interface WatchFailureLog {
  /** @param fix - what the operator should check, if the error has a usual cause */
  failed(error: WatchError, fix: string | undefined): void
  /** Called when a watch opens after a failure. */
  recovered(): void
}

const fixes: { readonly [code in WatchError['code']]?: string } = {
  INF_CONNECT: "if this persists, check the API server's address and that this Pod or node can reach it",
  INF_TLS: "check that the CA certificate and the server's name match the API server's certificate",
  INF_UNAUTHORIZED: 'replace the expired or invalid token or client certificate',
  INF_FORBIDDEN:
    "if this persists, grant list and watch on this resource in the ClusterRole, and check the ClusterRoleBinding's subject",
  INF_NOT_FOUND: "check that the cluster's version or CRDs provide this resource",
}

// After this many distinct messages, all are forgotten and may be logged again. This limits memory use.
const maxRememberedMessages = 100

/** Reports whether an error is a 410, which follows every restart of the API server. The informer just relists. */
export function isExpiredWatch(error: Error): boolean {
  return 'code' in error && error.code === 'INF_EXPIRED'
}

/**
 * Reports the failures and recoveries of `source`, the list and watch client of one resource, to `log`. The caller must
 * use both results: create the informer with the returned `source`, which detects recoveries, and pass the informer's
 * errors to `onError`, which reports failures.
 */
export function reportWatchFailures<T extends KubeObject>(
  source: ResourceSource<T>,
  log: WatchFailureLog,
): { readonly source: ResourceSource<T>; readonly onError: (error: WatchError) => void } {
  const reported = new Set<string>()
  return {
    source: {
      ...source,
      list: (options, signal) => source.list(options, signal),
      async watch(options, signal) {
        const frames = await source.watch(options, signal)
        if (reported.size > 0) log.recovered()
        reported.clear()
        return frames
      },
    },
    onError(error) {
      if (isExpiredWatch(error) || reported.has(error.message)) return
      if (reported.size === maxRememberedMessages) reported.clear()
      reported.add(error.message)
      log.failed(error, fixes[error.code])
    },
  }
}
