// Looks whether the Corefile changed, as the plugin reload says. An invalid file is tried once. A valid one is tried until
// it is served, because what stopped it may pass, such as a port in use or a name that does not resolve.

import type { Log } from '@kubewire/daemon-kit'
import type { ReloadConfig } from '@kubewire/dns-core'
import { configsOf, hashPlans, type Instance, planCorefile } from '../server/instance.ts'
import type { Group } from '../workers/join-group.ts'
import { type CorefileText, readCorefile } from './corefile-files.ts'
import { type Extension, extensionHash } from './extension-file.ts'

/** Where the Corefile is, and who is told of what happens to it. */
export interface CorefileWatchOptions {
  readonly conf: string | CorefileText
  readonly defaultPort: number
  /** The file of `-extension`; a change of it counts as one of the Corefile. */
  readonly extension?: string
  /** The other processes that serve with this one; the first looks for all. */
  readonly group?: Group
  readonly log: Log
  /** Called at each look that cannot read the Corefile, an import or the extension. */
  readonly onUnreadable?: (reason: string) => void
}

/** Watches while a configuration runs. */
export interface CorefileWatch {
  /** From now on this configuration runs, and its interval counts. */
  enter(instance: Instance): void
  stop(): void
  /** Goes on after a reload that failed, with what was seen before. */
  goOn(): void
}

const retryMs = 10_000

/** A watch that calls back when the Corefile changed; in a group it tells the group instead. */
export function createCorefileWatch(
  { conf, defaultPort, extension = '', group, log, onUnreadable }: CorefileWatchOptions,
  changed: () => void,
): CorefileWatch {
  let timer: NodeJS.Timeout | undefined
  let everyMs: number | undefined
  let seen = ''
  let loaded: Extension | undefined
  let served = ''
  let sinceFailureMs: number | undefined
  const isFirst = group?.isFirst !== false
  const isDue = (): boolean => {
    const { value, problems } = planCorefile(readCorefile(conf, defaultPort), defaultPort, loaded)
    const ofExtension = extensionHash(extension)
    const hash = (problems.length === 0 ? hashPlans(value) : JSON.stringify(problems)) + ofExtension
    const isNew = hash !== seen
    seen = hash
    // Another extension may define the plugin that is missing.
    const mayBeValid = problems.length === 0 || ofExtension !== (loaded?.hash ?? '')
    return (isNew && isFirst) || (mayBeValid && hash !== served && (sinceFailureMs ?? 0) >= retryMs)
  }
  const look = (): void => {
    if (sinceFailureMs !== undefined) sinceFailureMs += everyMs ?? 0
    try {
      if (!isDue()) return
    } catch (error) {
      onUnreadable?.(error instanceof Error ? error.message : String(error))
      return
    }
    if (group === undefined) changed()
    else group.reportChange()
  }
  const stop = (): void => clearInterval(timer)
  const start = (): void => {
    stop()
    if (everyMs === undefined || conf === 'stdin') return
    // The other workers look only while their own reload has failed.
    if (isFirst || sinceFailureMs !== undefined) timer = setInterval(look, everyMs)
  }
  return {
    enter(instance) {
      loaded = instance.extension
      seen = instance.hash + (loaded?.hash ?? '')
      served = seen
      sinceFailureMs = undefined
      const [config] = configsOf<ReloadConfig>(instance, 'reload')
      // INTERVAL plus a random part of JITTER, drawn at each load (CoreDNS plugin/reload).
      everyMs = config && config.intervalMs + (Math.random() - 0.5) * config.jitterMs
      if (config !== undefined) log.info(`plugin/reload: Running configuration SHA512 = ${instance.hash}`)
      start()
    },
    stop,
    goOn() {
      sinceFailureMs = 0
      start()
    },
  }
}
