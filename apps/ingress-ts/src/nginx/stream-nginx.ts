// Starts and reloads the nginx that serves the TCP and UDP ports. It is a second nginx instance, so that reloads for
// HTTP changes do not end TCP and UDP sessions.
//
// To confirm a reload, each configuration is given a random ID, which the workers report over a Unix socket.

import { writeAtomic } from '@kubewire/daemon-kit'
import { type BusyPorts, parseListenDirectives } from './busy-ports.ts'
import { fetchRunningConfigId, getFromSocket, waitForConfig, withConfigId } from './config-id.ts'
import { createNginxProcess, type NginxOptions, type NginxProcess } from './nginx-process.ts'
import type { RunningNginx } from './running-nginx.ts'
import type { StreamFiles } from './stream-files.ts'

/** A handle on the TCP/UDP nginx. `quit` shuts it down, and `detach` lets it keep running when the controller exits. */
export interface StreamNginx extends Pick<NginxProcess, 'pid' | 'hasOldWorkers' | 'quit' | 'detach'> {
  readonly files: StreamFiles
  /** The configuration that its workers run, or `undefined` if that is unknown or nginx is not running. */
  readonly loadedConfig: string | undefined
  /**
   * Tests the configuration, then starts or reloads nginx. Resolves only when a worker confirms that it runs this
   * configuration. `beforeReload` runs between the test and a reload.
   */
  load(text: string, beforeReload?: () => Promise<void>): Promise<void>
  isAnswering(): Promise<boolean>
  /** Returns the text of the status page, or an empty string if nginx is not running. */
  fetchStubStatus(): Promise<string>
}

/**
 * If a port is in use, nginx abandons the reload after 2.5 s and does not notify the controller. So `load` needs a
 * timeout.
 */
const loadLimitMs = 10_000

/**
 * Creates the handle without starting nginx. `runningNginx` is an already running instance to take over. After a failed
 * load, the ports that cannot be bound are added to `busyPorts`, so that the next configuration omits them.
 */
export function createStreamNginx(
  options: Omit<NginxOptions, 'runDir'>,
  files: StreamFiles,
  runningNginx: RunningNginx | undefined,
  busyPorts: BusyPorts,
): StreamNginx {
  const { runDir, configFile } = files
  // Three variables track which configuration the workers run. With configuration A running and B being loaded:
  //
  //                                     loadedConfig  lastConfirmedConfig  unconfirmedIds
  //   before the reload                 A             A                    none
  //   during it, or after it failed     undefined     A                    B's ID, as B may take effect late
  //   after it failed on a busy port    A             A                    B's ID
  //   after a worker has reported B     B             B                    none
  let loadedConfig = runningNginx?.configText
  let lastConfirmedConfig = loadedConfig
  const unconfirmedIds = new Set<string | undefined>()
  const nginx = createNginxProcess({ ...options, runDir }, runningNginx?.pid)
  // Looks for ports that another process uses. nginx's own ports would look busy too, so the search excludes those of
  // the running configuration, and is skipped if that is unknown.
  const findBusyPorts = async (failedText: string): Promise<void> => {
    const hasExited = nginx.pid === undefined
    const runningText = hasExited ? '' : lastConfirmedConfig
    if (runningText !== undefined) await busyPorts.probeConfigPorts(failedText, runningText)
  }
  // If a busy port caused the failure, nginx should still run the previous configuration, unless a worker reports a
  // newer ID. The next configuration omits that port and may equal `loadedConfig`, in which case the caller can skip a
  // reload that would end the UDP sessions.
  const restoreLoadedIfPortIsBusy = async (failedText: string): Promise<void> => {
    const hasBusyPort = parseListenDirectives(failedText).some(({ protocolAndPort }) => busyPorts.has(protocolAndPort))
    if (!hasBusyPort) return
    const runsNewerConfig = unconfirmedIds.has(await fetchRunningConfigId(runDir))
    if (!runsNewerConfig) loadedConfig = lastConfirmedConfig
  }
  return {
    files,
    get pid() {
      return nginx.pid
    },
    get loadedConfig() {
      return nginx.pid === undefined ? undefined : loadedConfig
    },
    load: async (text, beforeReload) => {
      const config = withConfigId(text, runDir)
      const candidate = `${configFile}.candidate`
      await writeAtomic(candidate, config.text, { mode: 0o600 })
      const testError = await nginx.testConfig(candidate)
      if (testError !== undefined) throw new Error(`nginx rejects the configuration: ${testError.message}`)
      if (nginx.pid !== undefined) await beforeReload?.()
      await writeAtomic(configFile, config.text, { mode: 0o600 })
      // Until it is confirmed, the reload may or may not have taken effect.
      loadedConfig = undefined
      unconfirmedIds.add(config.id)
      if (nginx.pid === undefined) {
        files.removeSockets()
        await nginx.start(configFile)
      } else nginx.reload()
      await waitForConfig(nginx, runDir, config.id, loadLimitMs).catch(async (error: unknown) => {
        await findBusyPorts(text)
        await restoreLoadedIfPortIsBusy(text)
        throw error
      })
      loadedConfig = text
      lastConfirmedConfig = text
      unconfirmedIds.clear()
    },
    isAnswering: async () => (await fetchRunningConfigId(runDir)) !== undefined,
    fetchStubStatus: () => getFromSocket(files.statusSocket),
    hasOldWorkers: nginx.hasOldWorkers,
    quit: (limitMs) => {
      loadedConfig = undefined
      return nginx.quit(limitMs)
    },
    detach: nginx.detach,
  }
}
