// buildah, with a store of its own in the cache directory. Needs root.

import { join } from 'node:path'
import { cacheDirectory } from './cache.ts'
import { run } from './run.ts'

const store = join(cacheDirectory, 'containers')

/** Resolves to the trimmed output. */
export async function buildah(...args: readonly string[]): Promise<string> {
  const storage = ['--root', join(store, 'storage'), '--runroot', join(store, 'run'), '--storage-driver', 'overlay']
  return (await run(['buildah', ...storage, ...args])).trim()
}

/** Calls back with a temporary container of an image. */
export async function withContainer<T>(image: string, use: (container: string) => Promise<T>): Promise<T> {
  const container = await buildah('from', '--pull-never', '--format', 'docker', image)
  try {
    return await use(container)
  } finally {
    await buildah('rm', container)
  }
}

/** Resolves to the ID of the new image. */
export function commit(container: string, ...name: readonly string[]): Promise<string> {
  return buildah('commit', '--quiet', '--format', 'docker', container, ...name)
}
