// The second nginx, which serves TCP and UDP.

import { writeAtomic } from '@kubewire/daemon-kit'
import { type BusyPorts, listensOf } from './busy-ports.ts'
import { askSocket, runningConfigId, waitForConfig, withConfigId } from './config-id.ts'
import { createNginxProcess, type NginxOptions, type NginxProcess } from './nginx-process.ts'
import type { RunningNginx } from './running-nginx.ts'
import type { StreamFiles } from './stream-files.ts'

/** A handle on it. */
export interface StreamNginx extends Pick<NginxProcess, 'pid' | 'hasOldWorkers' | 'quit' | 'leave'> {
  readonly files: StreamFiles
  /** The configuration that its workers run, if that is known. */
  readonly loaded: string | undefined
  /** Starts or reloads it, and resolves only when workers of this very configuration answer. */
  load(text: string): Promise<void>
  isAnswering(): Promise<boolean>
  /** The text of its status page; empty if it does not run. */
  status(): Promise<string>
}

/** nginx gives up a port that is in use after 2.5 s, and tells nobody. */
const loadLimitMs = 10_000

/** Creates the handle; nothing is started. */
export function createStreamNginx(
  options: Omit<NginxOptions, 'runDir'>,
  files: StreamFiles,
  found: RunningNginx | undefined,
  busyPorts: BusyPorts,
): StreamNginx {
  const { runDir, configFile } = files
  let loaded = found?.config
  let confirmed = loaded
  const nginx = createNginxProcess({ ...options, runDir }, found?.pid)
  return {
    files,
    get pid() {
      return nginx.pid
    },
    get loaded() {
      return nginx.pid === undefined ? undefined : loaded
    },
    load: async (text) => {
      const config = withConfigId(text, runDir)
      const candidate = `${configFile}.candidate`
      await writeAtomic(candidate, config.text, { mode: 0o600 })
      const refusal = await nginx.test(candidate)
      if (refusal !== undefined) throw new Error(`nginx rejects the configuration: ${refusal.message}`)
      await writeAtomic(configFile, config.text, { mode: 0o600 })
      // A reload that is not confirmed may still have happened.
      loaded = undefined
      if (nginx.pid === undefined) {
        files.removeSockets()
        await nginx.start(configFile)
      } else nginx.reload()
      await waitForConfig(nginx, runDir, config.id, loadLimitMs).catch(async (error: unknown) => {
        const running = nginx.pid === undefined ? '' : confirmed
        if (running !== undefined) await busyPorts.find(text, running)
        // Without the busy port this may be all that is wanted, and another reload would end the UDP sessions.
        if (listensOf(text).some(({ port }) => busyPorts.has(port)) && (await runningConfigId(runDir)) !== config.id)
          loaded = confirmed
        throw error
      })
      loaded = text
      confirmed = text
    },
    isAnswering: async () => (await runningConfigId(runDir)) !== undefined,
    status: () => askSocket(files.statusSocket),
    hasOldWorkers: nginx.hasOldWorkers,
    quit: (limitMs) => {
      loaded = undefined
      return nginx.quit(limitMs)
    },
    leave: nginx.leave,
  }
}
