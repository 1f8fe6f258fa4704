// The module of `-extension`, which defines plugins. It is read at startup and at each reload.

import { createHash } from 'node:crypto'
import { readFileSync, realpathSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { describeImportError } from '@kubewire/daemon-kit/internal'
import { createPlugins, type PluginDefinition } from '@kubewire/dns-core'

/** One version of the file. */
export interface Extension {
  readonly plugins: readonly PluginDefinition<unknown>[]
  /** See `extensionHash`. */
  readonly hash: string
}

/** Changes with the content of the file; empty without a file. Throws when it cannot be read. */
export function extensionHash(file: string): string {
  return file === '' ? '' : createHash('sha256').update(readFileSync(file)).digest('hex')
}

/** Loads the file, if one is named. Rejects with a message that names it. */
export async function loadExtension(file: string): Promise<Extension> {
  if (file === '') return { plugins: [], hash: '' }
  try {
    const hash = extensionHash(file)
    // Node keeps modules, and the targets of symbolic links, by URL. The kubelet updates a ConfigMap by moving a link.
    const url = pathToFileURL(realpathSync(file))
    url.searchParams.set('hash', hash)
    const module = (await import(url.href)) as { readonly default?: unknown }
    return { plugins: createPlugins(module.default), hash }
  } catch (cause) {
    throw new Error(`failed to load the extension ${file}: ${await describeImportError(file, cause)}`, {
      cause,
    })
  }
}
