// coredns-ts with the files, options and V8 flags of its image, on a Node.js of this machine.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { imageVariable } from '../../test/harness/image-variable.ts'
import { writeImageFiles } from '../../tools/build/image-files.mjs'

/** The words before the server's own flags. The first call writes the image's files below `dir`. */
export async function imageCommand(node: string, dir: string): Promise<string[]> {
  const files = join(dir, 'image')
  if (!existsSync(files)) await writeImageFiles('coredns-ts', files)
  const options = imageVariable('coredns-ts', 'NODE_OPTIONS') ?? ''
  const v8Flags = imageVariable('coredns-ts', 'KUBEWIRE_V8_FLAGS')?.split(' ') ?? []
  // The image has no extra certificates, which Node would parse at its start.
  return ['env', '-u', 'NODE_EXTRA_CA_CERTS', `NODE_OPTIONS=${options}`, node, ...v8Flags, join(files, 'main.js')]
}
