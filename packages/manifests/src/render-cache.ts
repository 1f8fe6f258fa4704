// Reuses the output of helm and kubectl within one comparison, whose sides differ in few charts and kustomizations.

import { createHash } from 'node:crypto'
import { relative } from 'node:path'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { hashFile, listFilesFollowingLinks } from './read-file.ts'
import type { UnstableFields } from './unstable/unstable-fields.ts'
import type { Workspace } from './workspace.ts'

/** An output has the pinned values of one comparison, so it is valid only for that comparison. */
const outputsOf = memoizeByIdentity((_comparison: UnstableFields) => new Map<string, string>())

/**
 * Calls `start`, unless the comparison has already rendered equal inputs. A failure is not kept, because its message
 * names the paths of one side.
 *
 * @param readInputs - returns all that the output depends on, without absolute paths
 */
export function startCached(
  { unstableFields }: Workspace,
  readInputs: () => readonly unknown[],
  start: () => () => string,
): () => string {
  if (unstableFields === undefined) return start()
  const outputs = outputsOf(unstableFields)
  const key = createHash('sha256').update(JSON.stringify(readInputs())).digest('hex')
  const known = outputs.get(key)
  if (known !== undefined) return () => known
  const waitForOutput = start()
  return () => {
    const output = waitForOutput()
    outputs.set(key, output)
    return output
  }
}

/** Returns the hash of each file at or below `paths`, with its path from `directory`. */
export function hashFilesAt(workspace: Workspace, directory: string, paths: readonly string[]): readonly unknown[] {
  return paths
    .flatMap((path) => listFilesFollowingLinks(path))
    .map((file) => [relative(directory, file), workspace.once(['hash', file], () => hashFile(file))])
}
