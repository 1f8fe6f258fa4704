// A reload is a transaction: everything that can fail is prepared beside the running configuration, which keeps serving
// until the switch. A failure leaves it as it was.

import type { Log } from '@kubewire/daemon-kit'
import type { Instance } from './instance.ts'

type Loaded = Pick<Instance, 'waitForClusters' | 'hasSynced' | 'close'>

/** The steps of a reload. */
export interface ReloadSteps<I extends Loaded> {
  running(): I
  /** Reads the Corefile and starts its plugins. */
  prepare(): Promise<I>
  /** Makes it the running configuration, or rejects with nothing changed. */
  switchTo(next: I): Promise<void>
  onStart(): void
  onFailure(): void
  /** A configuration that failed for lack of cluster data has the data now. */
  retry(): void
  readonly log: Pick<Log, 'info' | 'error'>
}

const syncCheckMs = 200

/** Returns the function that reloads, one reload at a time. It resolves to whether the new configuration is served. */
export function createReload<I extends Loaded>(steps: ReloadSteps<I>): (cause: string) => Promise<boolean> {
  const { log } = steps
  // It stays open, so that lists which take longer than `startup_timeout` do not begin again at every attempt.
  let waiting: I | undefined
  let syncCheck: NodeJS.Timeout | undefined
  const retryWhenSynced = (next: I): void => {
    waiting = next
    syncCheck = setInterval(() => {
      if (!next.hasSynced()) return
      clearInterval(syncCheck)
      steps.retry()
    }, syncCheckMs).unref()
  }
  const load = async (): Promise<void> => {
    clearInterval(syncCheck)
    const superseded = waiting
    waiting = undefined
    const next = await steps.prepare().finally(() => superseded?.close())
    const before = steps.running()
    await next.waitForClusters()
    if (before.hasSynced() && !next.hasSynced()) {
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
    await before.close()
  }
  const reloadNow = async (cause: string): Promise<boolean> => {
    steps.onStart()
    log.info('Reloading')
    try {
      await load()
      log.info('Reloading complete')
      return true
    } catch (error) {
      steps.onFailure()
      const reason = error instanceof Error ? error.message : String(error)
      log.error(`Restart failed: ${reason}`)
      log.error(`${cause}: starting with listener file descriptors: ${reason}`)
      return false
    }
  }
  let reloading = Promise.resolve(true)
  return (cause) => {
    reloading = reloading.then(() => reloadNow(cause))
    return reloading
  }
}
