// The module of `-extension`, which defines plugins. It is read at startup and at each reload.

import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { describeImportError } from '@kubewire/daemon-kit/internal'
import { createPlugins, type PluginDefinition } from '@kubewire/dns-core'
import { type EvaluatedModule, evaluateModule } from './evaluate-module.ts'

/** One version of the file, as one configuration uses it. */
export interface Extension {
  readonly plugins: readonly PluginDefinition<unknown>[]
  /** See `extensionHash`. */
  readonly hash: string
  /** The version is freed with its last user. */
  close(): void
}

/** By hash. A reload with an unchanged file keeps the module and its state. */
const versions = new Map<string, EvaluatedModule & { users: number }>()

/** Changes with the content of the file; empty without a file. Throws when it cannot be read. */
export function extensionHash(file: string): string {
  return file === '' ? '' : hashOf(readFileSync(file, 'utf8'))
}

/** Loads the file, if one is named. Rejects with a message that names it. */
export async function loadExtension(file: string, deadlineMs = 10_000): Promise<Extension> {
  let close = (): void => {}
  if (file === '') return { plugins: [], hash: '', close }
  try {
    const text = readFileSync(file, 'utf8')
    const hash = hashOf(text)
    const version = versions.get(hash) ?? { ...evaluateModule(file, text, hash, deadlineMs), users: 0 }
    versions.set(hash, version)
    version.users++
    close = () => {
      if (--version.users !== 0) return
      versions.delete(hash)
      version.close()
    }
    return { plugins: createPlugins(await version.value), hash, close }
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
