// Reads the manifest files below a directory, for follow-directory.ts. It skips files and directories whose names start
// with a dot, and `kustomization.yaml` and `kustomization.yml`, which are not manifests.

import { readdir, readFile, stat } from 'node:fs/promises'
import { join, relative, sep } from 'node:path'
import { decodeText, isManifestName } from '@kubewire/kube-model/manifest'
import type { ScannedFile } from './manifest-set.ts'

/** Larger files are reported as unreadable. */
const maxFileBytes: number = 64 * 1024 * 1024

/**
 * Reads the `*.yaml`, `*.yml` and `*.json` manifests, sorted by path. If `directory` is unreadable, it is returned as
 * one unreadable file, so that a mistyped path is reported. An unreadable subdirectory is skipped silently.
 */
export async function readManifestDirectory(directory: string): Promise<ScannedFile[]> {
  try {
    // This only checks that the directory is readable, because `listFiles` ignores errors.
    await readdir(directory)
  } catch (error) {
    return [{ name: directory, kind: 'unreadable', reason: (error as Error).message }]
  }
  const paths = await listFiles(directory)
  const names = paths.map((path) => relative(directory, path).split(sep).join('/'))
  const manifestNames = names.filter(isManifestName).sort()
  return Promise.all(manifestNames.map((name) => readManifestText(directory, name)))
}

async function listFiles(directory: string): Promise<string[]> {
  try {
    const entries = await readdir(directory, { withFileTypes: true })
    const lists = await Promise.all(
      entries
        .filter(({ name }) => !name.startsWith('.'))
        .map((entry) => {
          const path = join(directory, entry.name)
          return entry.isDirectory() ? listFiles(path) : Promise.resolve([path])
        }),
    )
    return lists.flat()
  } catch {
    return []
  }
}

async function readManifestText(directory: string, name: string): Promise<ScannedFile> {
  const path = join(directory, name)
  try {
    const { size } = await stat(path)
    if (size > maxFileBytes) {
      return { name, kind: 'unreadable', reason: `expected at most ${maxFileBytes} bytes, found ${size}` }
    }
    const text = decodeText(await readFile(path), { fatal: true })
    return { name, kind: 'text', text }
  } catch (error) {
    // The decoder throws a TypeError for bytes that are not valid text.
    const isDecodeError = error instanceof TypeError
    return { name, kind: 'unreadable', reason: isDecodeError ? 'expected UTF-8 text' : (error as Error).message }
  }
}
