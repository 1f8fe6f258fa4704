// Runs a Corefile reload as a transaction, for `serve`. The new configuration is prepared alongside the running one,
// which keeps serving until the switch. If any step fails, the running configuration is left unchanged.

import type { Log } from '@kubewire/daemon-kit'
import type { CorefileInstance } from './instance.ts'

/**
 * A configuration whose plugins have started. It has "synced" once they have received their initial lists from the API
 * server. `waitForSync` waits for that, but gives up after the `startup_timeout` of the `kubernetes` plugin.
 */
type LoadedInstance = Pick<CorefileInstance, 'waitForSync' | 'hasSynced' | 'close'>

/** The operations that a reload consists of. `I` is a loaded configuration. */
export interface ReloadSteps<I extends LoadedInstance> {
  runningInstance(): I
  /** Reads the Corefile and starts its plugins. */
  loadInstance(): Promise<I>
  /** Makes `next` the running configuration, or rejects without changing anything. */
  switchTo(next: I): Promise<void>
  onStart(): void
  onFailure(): void
  /**
   * Requests another reload. Called when a configuration that failed because it had not synced with the API server has
   * now synced.
   */
  retry(): void
  readonly log: Pick<Log, 'info' | 'error'>
}

const syncCheckMs = 200

/**
 * Returns a function that reloads, and resolves to whether the new configuration is being served. Concurrent calls run
 * one after another. `errorPrefix` is the prefix of the error message that is logged if the reload fails.
 */
export function createReload<I extends LoadedInstance>(
  steps: ReloadSteps<I>,
): (errorPrefix: string) => Promise<boolean> {
  const { log } = steps
  // A configuration that did not sync with the API server in time. It stays open, so that a list request that takes
  // longer than `startup_timeout` is not restarted by every attempt.
  let unsyncedInstance: I | undefined
  let syncCheck: NodeJS.Timeout | undefined
  const retryWhenSynced = (next: I): void => {
    unsyncedInstance = next
    syncCheck = setInterval(() => {
      if (!next.hasSynced()) return
      clearInterval(syncCheck)
      steps.retry()
    }, syncCheckMs).unref()
  }
  const loadAndSwitch = async (): Promise<void> => {
    clearInterval(syncCheck)
    const superseded = unsyncedInstance
    unsyncedInstance = undefined
    // Close the previous attempt only after this one has started, so that the watches that both share keep running.
    const next = await steps.loadInstance().finally(() => superseded?.close())
    const previousInstance = steps.runningInstance()
    await next.waitForSync()
    // Do not replace a configuration that has cluster data with one that has none yet.
    if (previousInstance.hasSynced() && !next.hasSynced()) {
      retryWhenSynced(next)
      throw new Error(
        'plugin/kubernetes: the new configuration has not synced with the API server; retrying when it has',
      )
    }
    try {
      await steps.switchTo(next)
    } catch (error) {
      await next.close()
      throw error
    }
    await previousInstance.close()
  }
  const reloadNow = async (errorPrefix: string): Promise<boolean> => {
    steps.onStart()
    log.info('Reloading')
    try {
      await loadAndSwitch()
      log.info('Reloading complete')
      return true
    } catch (error) {
      steps.onFailure()
      const reason = error instanceof Error ? error.message : String(error)
      log.error(`Restart failed: ${reason}`)
      // The message matches that of CoreDNS, although no file descriptors are passed on here.
      log.error(`${errorPrefix}: starting with listener file descriptors: ${reason}`)
      return false
    }
  }
  let reloading = Promise.resolve(true)
  return (errorPrefix) => {
    reloading = reloading.then(() => reloadNow(errorPrefix))
    return reloading
  }
}
