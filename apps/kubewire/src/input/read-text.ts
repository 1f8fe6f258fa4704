// Reads a file that is named on the command line, with a size limit.

import { createReadStream } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import { decodeText } from '@kubewire/kube-model/manifest'
import { checkManifestSize, unreadablePathError } from '@kubewire/manifests/internal'
import { InputError } from '../exit-code.ts'
import type { Output } from '../output/output.ts'
import { readStream } from '../read-stream.ts'

/**
 * Returns the text of a file, or of standard input for `-`.
 *
 * @throws InputError when it cannot be read or is too large
 */
export async function readFileOrStdin(path: string, output: Output): Promise<string> {
  if (path === '-') return output.readStdin()
  try {
    const info = await stat(path)
    checkManifestSize(info.size, path)
    // The size of a pipe is not known in advance, so it is checked while reading.
    return info.isFile() ? decodeText(await readFile(path)) : await readStream(createReadStream(path), path)
  } catch (cause) {
    throw cause instanceof InputError ? cause : unreadablePathError(path, cause)
  }
}
