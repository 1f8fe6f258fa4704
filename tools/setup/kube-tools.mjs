// helm and kubectl for the chart and CLI tests: those of `pnpm originals`, or else the machine's. Debian 12 has no helm.

import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const originals = fileURLToPath(new URL('../../test/originals/bin', import.meta.url))

/** @returns {string[]} the paths of those that are there */
export function findKubeTools() {
  const directories = [originals, ...(process.env['PATH'] ?? '').split(delimiter)]
  return ['helm', 'kubectl'].flatMap((name) => directories.map((from) => join(from, name)).find(existsSync) ?? [])
}
