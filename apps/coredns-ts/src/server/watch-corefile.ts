// Polls the Corefile for changes at the interval of the `reload` plugin, and asks `serve` to reload. An invalid
// Corefile is tried once. A valid one is retried until it is served, because the cause of the failure may be temporary,
// such as a port in use or a hostname that does not resolve.

import type { Log } from '@kubewire/daemon-kit'
import type { ReloadConfig } from '@kubewire/dns-core/internal'
import { type CorefileText, readCorefile } from '../config/corefile-files.ts'
import { type LoadedExtension, readExtensionHash } from '../config/extension-file.ts'
import { hashPlans, planCorefile } from '../config/plan-corefile.ts'
import type { WorkerGroup } from '../workers/join-group.ts'
import { type CorefileInstance, pluginConfigsOf } from './instance.ts'

export interface CorefileWatchOptions {
  /** The path of the Corefile, `stdin`, or the Corefile's text. Standard input is not polled. */
  readonly conf: string | CorefileText
  readonly defaultPort: number
  /** The module of `-extension`, which defines custom plugins. A change to it also triggers a reload. */
  readonly extensionPath?: string
  /**
   * The connection to the other processes, if the `-workers` flag starts several. The first worker polls for changes on
   * behalf of all. Another worker polls only to retry after its own reload has failed.
   */
  readonly workerGroup?: WorkerGroup
  readonly log: Log
  /** Called on each poll that fails to read the Corefile, an imported file or the extension. */
  readonly onUnreadable?: (reason: string) => void
}

/** Controls the polling, which is stopped during a reload. */
export interface CorefileWatch {
  /**
   * Records `instance` as the running configuration, and starts polling at the interval of its `reload` plugin, if it
   * has one.
   */
  setRunningInstance(instance: CorefileInstance): void
  stop(): void
  /** Resumes polling after a failed reload, without treating the same contents as a new change. */
  resumeAfterFailure(): void
  /** Reports whether a reload or a poll has failed, and the files are still not those that are served. */
  isFailing(): boolean
}

/** The minimum delay before a valid Corefile that failed to load is tried again. */
const retryMs = 10_000

/** What one poll knows about the Corefile and the extension, and about this process. */
interface PollResult {
  readonly isFirstWorker: boolean
  /** Whether the files differ from those of the previous poll or successful load, whichever came last. */
  readonly hasChanged: boolean
  readonly mayBeValid: boolean
  /** Whether the files are those of the running configuration. */
  readonly isServed: boolean
  readonly sinceFailureMs: number | undefined
}

/**
 * A reload is due in two cases:
 * - The files have changed. Only the first worker reports this, on behalf of all.
 * - This process failed to reload at least `retryMs` ago, and the files may be valid but are not being served.
 */
function isReloadDue({ isFirstWorker, hasChanged, mayBeValid, isServed, sinceFailureMs }: PollResult): boolean {
  if (hasChanged && isFirstWorker) return true
  const isRetryDue = sinceFailureMs !== undefined && sinceFailureMs >= retryMs
  return isRetryDue && mayBeValid && !isServed
}

/** Creates a watch that calls `onChange` when a reload is due. With several workers it notifies the group instead. */
export function createCorefileWatch(
  { conf, defaultPort, extensionPath = '', workerGroup, log, onUnreadable }: CorefileWatchOptions,
  onChange: () => void,
): CorefileWatch {
  let timer: NodeJS.Timeout | undefined
  let pollIntervalMs: number | undefined
  // The hash of the Corefile and the extension at the previous poll or successful load, whichever came last.
  let lastSeenHash = ''
  let loadedExtension: LoadedExtension | undefined
  // The hash of the Corefile and the extension that are currently served.
  let servedHash = ''
  // The time since the last failed reload, or `undefined` if the last load succeeded. Each poll adds its interval.
  let sinceFailureMs: number | undefined
  let hasFailed = false
  // A process without `-workers` counts as the first worker.
  const isFirstWorker = workerGroup?.isFirstWorker ?? true
  // Reads the files, and returns the hash of their current contents and whether they might load.
  const inspectFiles = (): { readonly hash: string; readonly mayBeValid: boolean } => {
    // `plans` are the parsed server blocks.
    const { value: plans, problems } = planCorefile(readCorefile(conf, defaultPort), defaultPort, loadedExtension)
    const currentExtensionHash = readExtensionHash(extensionPath)
    // An invalid Corefile is identified by its problems, so it counts as changed only when they change.
    const corefileHash = problems.length === 0 ? hashPlans(plans) : JSON.stringify(problems)
    // A changed extension may define the plugin whose absence makes the Corefile invalid.
    const hasNewExtension = currentExtensionHash !== (loadedExtension?.hash ?? '')
    return { hash: corefileHash + currentExtensionHash, mayBeValid: problems.length === 0 || hasNewExtension }
  }
  const filesNeedReload = (): boolean => {
    const { hash, mayBeValid } = inspectFiles()
    const hasChanged = hash !== lastSeenHash
    lastSeenHash = hash
    return isReloadDue({ isFirstWorker, hasChanged, mayBeValid, isServed: hash === servedHash, sinceFailureMs })
  }
  const poll = (): void => {
    if (sinceFailureMs !== undefined) sinceFailureMs += pollIntervalMs ?? 0
    try {
      if (!filesNeedReload()) return
    } catch (error) {
      hasFailed = true
      onUnreadable?.(error instanceof Error ? error.message : String(error))
      return
    }
    if (workerGroup === undefined) onChange()
    else workerGroup.requestReload()
  }
  const stop = (): void => clearInterval(timer)
  const start = (): void => {
    stop()
    if (pollIntervalMs === undefined || conf === 'stdin') return
    // Workers other than the first poll only after their own reload has failed.
    if (isFirstWorker || sinceFailureMs !== undefined) timer = setInterval(poll, pollIntervalMs)
  }
  return {
    setRunningInstance(instance) {
      loadedExtension = instance.extension
      lastSeenHash = instance.corefileHash + (loadedExtension?.hash ?? '')
      servedHash = lastSeenHash
      sinceFailureMs = undefined
      hasFailed = false
      const [config] = pluginConfigsOf<ReloadConfig>(instance, 'reload')
      // The period is INTERVAL plus or minus up to half of JITTER, drawn again at each load (CoreDNS plugin/reload).
      pollIntervalMs = config && config.intervalMs + (Math.random() - 0.5) * config.jitterMs
      if (config !== undefined) log.info(`plugin/reload: Running configuration SHA512 = ${instance.corefileHash}`)
      start()
    },
    stop,
    resumeAfterFailure() {
      sinceFailureMs = 0
      hasFailed = true
      start()
    },
    isFailing() {
      if (!hasFailed || conf === 'stdin') return false
      // The files are read here, because without the `reload` plugin no poll would notice that they were restored.
      try {
        hasFailed = inspectFiles().hash !== servedHash
      } catch {
        // Still unreadable.
      }
      return hasFailed
    },
  }
}
