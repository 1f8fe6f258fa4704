// Imports a user-supplied module, and limits the time that it may take to load.

import { realpathSync } from 'node:fs'
import { pathToFileURL } from 'node:url'

export const loadDeadlineMs = 10_000

/** Imports a file's default export. `version` must differ for each content, because Node caches modules by URL. */
export async function importDefault(file: string, version: string): Promise<unknown> {
  // Node also caches symlink targets, and the kubelet updates a ConfigMap volume by swapping a symlink.
  const url = pathToFileURL(realpathSync(file))
  url.searchParams.set('version', version)
  const module: { readonly default?: unknown } = await import(url.href)
  return module.default
}

/**
 * Rejects if `load` has not finished by the deadline. The timer also keeps Node from exiting silently while a top-level
 * `await` waits for nothing.
 */
export function withLoadDeadline<T>(load: () => Promise<T>, deadlineMs: number = loadDeadlineMs): Promise<T> {
  const { promise: timedOut, reject } = Promise.withResolvers<never>()
  const timer = setTimeout(
    () => reject(new Error(`it did not finish loading within ${deadlineMs / 1000}s`)),
    deadlineMs,
  )
  return Promise.race([Promise.try(load), timedOut]).finally(() => clearTimeout(timer))
}
