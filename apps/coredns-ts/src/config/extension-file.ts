// Loads custom DNS plugins from the ES module that the `-extension` command-line flag names. The file is read at
// startup and on each Corefile reload. During a reload, the old and the new configuration each hold a reference to
// their version of the module.

import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { describeImportError, loadDeadlineMs } from '@kubewire/daemon-kit/internal'
import { createPlugins, type PluginDefinition } from '@kubewire/dns-core'
import { type EvaluatedModule, evaluateModule } from './evaluate-module.ts'

/** The plugins from one version of the extension file, held by one loaded configuration. */
export interface LoadedExtension {
  readonly plugins: readonly PluginDefinition<unknown>[]
  /** The SHA-256 of the file's contents, or an empty string without a file. */
  readonly hash: string
  /** Releases this reference, and must be called only once. Releasing the last one closes this version's module. */
  close(): void
}

/**
 * The loaded modules by content hash. A reload with an unchanged file reuses the module, and so keeps its state.
 * `users` counts the references.
 */
const modulesByHash = new Map<string, EvaluatedModule & { users: number }>()

/**
 * Returns the SHA-256 of the file's contents, or an empty string if no file is named. Throws if the file cannot be
 * read.
 */
export function readExtensionHash(file: string): string {
  return file === '' ? '' : hashOf(readFileSync(file, 'utf8'))
}

/**
 * Loads the plugins of `file`, or none if `file` is an empty string. Rejects with a message that names the file if the
 * module is invalid, or takes longer than `deadlineMs` to load.
 */
export async function loadExtension(file: string, deadlineMs: number = loadDeadlineMs): Promise<LoadedExtension> {
  let close = (): void => {}
  if (file === '') return { plugins: [], hash: '', close }
  try {
    const text = readFileSync(file, 'utf8')
    const hash = hashOf(text)
    const version = modulesByHash.get(hash) ?? { ...evaluateModule(file, text, hash, deadlineMs), users: 0 }
    modulesByHash.set(hash, version)
    version.users++
    close = () => {
      if (--version.users !== 0) return
      modulesByHash.delete(hash)
      version.close()
    }
    return { plugins: createPlugins(await version.defaultExport), hash, close }
  } catch (cause) {
    close()
    throw new Error(`failed to load the extension ${file}: ${await describeImportError(file, cause)}`, {
      cause,
    })
  }
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}
