// Loads the extension, and reloads it when its file changes. The extension is the administrator's ES module, named by
// the `--extension` flag, which can add annotations and edit nginx.conf.

import { type Log, watchFile } from '@kubewire/daemon-kit'
import { importDefault, withLoadDeadline } from '@kubewire/daemon-kit/internal'
import { createExtension } from '@kubewire/nginx-gen'
import type { NamedExtension } from '@kubewire/nginx-gen/quarantine'

/**
 * Imports an extension. `version` must differ for each load of the file, because Node caches modules by URL.
 *
 * @throws Error if the module does not load within the deadline, or its default export is not a valid extension
 */
export async function loadExtension(file: string, version: number, deadlineMs?: number): Promise<NamedExtension> {
  const defaultExport = await withLoadDeadline(() => importDefault(file, String(version)), deadlineMs)
  return { ...createExtension(defaultExport), file }
}

/**
 * Watches a file that the caller has already loaded as version 0, and calls `onChange` with the reloaded extension
 * after a change. If the file is missing or fails to load, that is logged and `onChange` is not called.
 */
export function watchExtension(
  file: string,
  onChange: (extension: NamedExtension) => void,
  log: Pick<Log, 'error'>,
): { close(): void } {
  let version = 0
  const subscription = watchFile(file).subscribe((state) => {
    version++
    // The first event is the file's initial state, which the caller has already loaded.
    if (version === 1) return
    if (state.kind === 'missing') {
      log.error('the extension file is missing, keeping the previous version', { file })
      return
    }
    const loadingVersion = version
    loadExtension(file, loadingVersion).then(
      (extension) => {
        // Discard this version if the file has changed again while it was loading.
        if (loadingVersion === version) onChange(extension)
      },
      (error: unknown) =>
        log.error('failed to load the extension, keeping the previous version', { file, error: String(error) }),
    )
  })
  return { close: () => subscription.unsubscribe() }
}
