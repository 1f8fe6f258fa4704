// Loads the extension file, and follows its changes.

import type { Pipeline } from '@kubewire/nginx-gen/internal'
import type { NamedExtension } from '@kubewire/nginx-gen/quarantine'
import type { Base } from './base.ts'
import { StartError } from './start-checks.ts'
import type { Controller } from './sync/controller.ts'
import { followExtension, loadExtension } from './sync/extension-file.ts'

export async function firstExtension(file: string): Promise<NamedExtension> {
  try {
    return await loadExtension(file, 0)
  } catch (error) {
    throw new StartError(`the extension ${file} cannot be used: ${error instanceof Error ? error.message : error}`)
  }
}

/** Extends the pipeline now, and again whenever the file changes. */
export function useExtension(
  { log, shutdown }: Base,
  extension: NamedExtension,
  { pipeline, controller }: { readonly pipeline: Pipeline; readonly controller: Controller },
): void {
  pipeline.configure({}, { extension })
  const extendAnew = (changed: NamedExtension): void => {
    log.info('the extension has changed', { file: changed.file })
    pipeline.configure({}, { extension: changed })
    controller.synchronizer.dispatch({ kind: 'changed' })
  }
  const following = followExtension(extension.file, extendAnew, log)
  shutdown.defer('extension', () => following.close())
}
