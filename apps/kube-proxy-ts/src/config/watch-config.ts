// Reads the `--config` file, and watches it for changes. As in kube-proxy, a write in place restarts the
// proxy, but the kubelet's symlink swap of a ConfigMap volume does not. A ConfigMap edit reaches all nodes at once, so
// restarting on it would let a bad edit break them all.
// Source: kube-proxy 1.37 cmd/kube-proxy/app/options.go, eventHandler.

import { readFile, realpath } from 'node:fs/promises'
import { type FileState, type Log, watchFile } from '@kubewire/daemon-kit'

/** The configuration file as it was read at startup. */
export interface ProxyConfigFile {
  readonly path: string
  /** The path with symlinks resolved. It changes when the kubelet updates a ConfigMap volume. */
  readonly realPath: string
  readonly text: string
}

export interface WatchConfigOptions {
  readonly file: ProxyConfigFile
  /** Returns the reasons why a restart with this text might fail, or an empty list if none is found. */
  readonly findRestartBlockers: (text: string) => Promise<readonly string[]>
  /** Called with whether the file differs from the running configuration. */
  readonly onRestartPending: (isRestartPending: boolean) => void
  readonly restart: (reason: string) => void
  readonly log: Pick<Log, 'info' | 'warn' | 'error'>
}

/** Reads the file at startup, and records its real path so that a later symlink swap can be recognized. */
export async function readConfigFile(path: string): Promise<ProxyConfigFile> {
  // A pipe such as /dev/stdin has no real path.
  return { path, realPath: await realpath(path).catch(() => path), text: await readFile(path, 'utf8') }
}

/**
 * Watches the file until unsubscribed. Calls `restart` after a write in place, unless `findRestartBlockers` finds any.
 * Other changes are only logged and reported to `onRestartPending`.
 */
export function watchConfig(options: WatchConfigOptions): { unsubscribe(): void } {
  const { file, log } = options
  let isRestartPending = false
  const onChange = async (state: FileState): Promise<void> => {
    const text = state.kind === 'content' ? state.bytes.toString('utf8') : undefined
    if (isRestartPending && text === file.text)
      log.info('The configuration file matches the running configuration again')
    isRestartPending = text !== file.text
    options.onRestartPending(isRestartPending)
    if (!isRestartPending) return
    const blockers =
      text === undefined
        ? ['it cannot be read']
        : await options.findRestartBlockers(text).catch((error) => [String(error)])
    if (blockers.length > 0) {
      log.error('The configuration file changed, but a restart may fail; keeping the running configuration', {
        file: file.path,
        err: blockers.join('; '),
      })
      return
    }
    // A symlink swap would have changed the real path.
    const isWrittenInPlace = (await realpath(file.path).catch(() => undefined)) === file.realPath
    if (!isWrittenInPlace) {
      log.warn('The configuration file changed; a restart is pending. Roll out the DaemonSet to apply it', {
        file: file.path,
      })
      return
    }
    // If the file changed again during the check, leave the decision to the next event.
    const currentText = await readFile(file.path, 'utf8').catch(() => undefined)
    if (currentText === text) options.restart("content of the proxy server's configuration file was updated")
  }
  // Handle the changes one at a time.
  let queue = Promise.resolve()
  return watchFile(file.path).subscribe((state) => {
    queue = queue.then(() => onChange(state))
  })
}
