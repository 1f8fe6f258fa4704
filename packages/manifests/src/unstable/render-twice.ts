// Renders a chart a second time to find its unstable fields, if the workspace collects them.

import { readFileSync } from 'node:fs'
import { basename, dirname, relative } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { manifestLimits } from '@kubewire/kube-model/manifest'
import { listFilesFollowingLinks, readBytesOrHash } from '../read-file.ts'
import { digestFieldSources, mayBeUnstable, mayReadClock, type RenderInputs } from './field-sources.ts'
import type { UnstableFields } from './unstable-fields.ts'

// These zones are 26 hours apart, so even a date without a time differs between them.
const [firstZone, secondZone] = [{ TZ: 'Etc/GMT+12' }, { TZ: 'Etc/GMT-14' }]

/** Starts a rendering, and returns a function that waits for its output and pins the unstable fields. */
export function startPinned(
  unstableFields: UnstableFields | undefined,
  start: (env?: object) => () => string,
  readInputs: () => RenderInputs,
): () => string {
  if (unstableFields === undefined) return start()
  const waitForOutput = start(firstZone)
  const pin = (output: string): string => {
    const inputs = readInputs()
    if (!mayBeUnstable(inputs)) return output
    if (mayReadClock(inputs)) waitForNextSecond()
    const repeated = start(secondZone)()
    return unstableFields.pin(output, repeated, (template, keys) => digestFieldSources(inputs, template, keys))
  }
  let pinned: string | undefined
  return () => {
    pinned ??= pin(waitForOutput())
    return pinned
  }
}

function waitForNextSecond(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000 - (Date.now() % 1000))
}

/** Reads the files at or below `paths`, by their paths from `directory`. */
export function readInputFiles(directory: string, paths: readonly string[]): RenderInputs['files'] {
  const files = paths.flatMap((path) => listFilesFollowingLinks(path)).sort()
  return new Map(files.map((file) => [relative(directory, file), readDecompressed(file)]))
}

function readDecompressed(file: string): string {
  const isSubchart = basename(dirname(file)) === 'charts'
  const bytes = isSubchart ? readFileSync(file) : readBytesOrHash(file)
  if (!file.endsWith('.tgz')) return bytes.toString()
  try {
    return gunzipSync(bytes, { maxOutputLength: manifestLimits.maxBytes }).toString()
  } catch {
    // Helm has rendered the chart, so this file is not one of its dependencies.
    return bytes.toString('base64')
  }
}
