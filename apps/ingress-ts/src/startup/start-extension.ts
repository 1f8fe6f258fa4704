// Connects the extension to the running controller. The extension is the administrator's ES module, named by the
// `--extension` flag, which can add annotations and edit nginx.conf.

import type { Pipeline } from '@kubewire/nginx-gen/internal'
import type { NamedExtension } from '@kubewire/nginx-gen/quarantine'
import { loadExtension, watchExtension } from '../config/extension-file.ts'
import type { DaemonContext } from '../daemon-context.ts'
import { StartError } from '../start-error.ts'
import type { SyncController } from '../sync/controller.ts'

/** Loads the extension at startup, and throws `StartError` if that fails. */
export async function loadInitialExtension(file: string): Promise<NamedExtension> {
  try {
    // Each load of the file needs its own version number, to bypass Node's module cache. The first is 0.
    return await loadExtension(file, 0)
  } catch (error) {
    throw new StartError(`the extension ${file} cannot be used: ${error instanceof Error ? error.message : error}`)
  }
}

/**
 * Adds the extension to the pipeline that generates the configuration, and replaces it whenever the file changes. A
 * version that fails to load is reported like a failed nginx reload, and the previous version stays active.
 */
export function installAndWatchExtension(
  { log, shutdown, events, pod, controllerMetrics }: DaemonContext,
  extension: NamedExtension,
  { pipeline, controller }: { readonly pipeline: Pipeline; readonly controller: SyncController },
): void {
  // The empty first argument leaves the controller's options unchanged.
  pipeline.configure({}, { extension })
  const replaceExtension = (changed: NamedExtension): void => {
    log.info('the extension has changed', { file: changed.file })
    pipeline.configure({}, { extension: changed })
    // Request that the nginx configuration be generated and applied again.
    controller.synchronizer.dispatch({ kind: 'changed' })
  }
  // `watchExtension` logs a failed load through this function, which adds the metric and the Event.
  const error: typeof log.error = (message, fields) => {
    log.error(message, fields)
    // Count a failed reload, with an empty list of causes.
    controllerMetrics.recordReload(false, [])
    events.record({
      object: { apiVersion: 'v1', kind: 'Pod', metadata: pod },
      type: 'Warning',
      reason: 'RELOAD',
      message,
    })
  }
  const watcher = watchExtension(extension.file, replaceExtension, { error })
  shutdown.defer('extension', () => watcher.close())
}
